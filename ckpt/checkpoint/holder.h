/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A stopped process keeps its files when others rename, replace or remove them. For a parked job
 * its holder does that: a process at home, "mosix-store hold", which has all those files open. At
 * a resume it tells which names they have now, and makes stand-ins (ckpt/kept/stand_in.h).
 *
 * The job's node can reach only home's files, so mosix-store and the holder talk through files
 * beside the image (parked_image.h), whose NEXT is a random number:
 *
 *	….holder           the list of the job's files. mosixd keeps a holder running for it, which
 *	                   locks it, and ends when it is removed.
 *	….holder-question  a new number asks for a fresh answer
 *	….holder-answer    the list with today's names (ckpt/kept/renamed.h)
 *
 * After a reboot, a new holder opens the files by the names in the last answer.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_HOLDER_H
#define MOSIX_CKPT_CHECKPOINT_HOLDER_H

#include "ckpt/checkpoint/series.h"
#include "ckpt/checkpoint/store.h"
#include "ckpt/kept/list.h"

/* holder.c: is the holder for the list at the request's path. Returns 0 or a negative errno. */
int holder_run(struct store *s);

/* holder_files.c. @image is the series of the job's image. */

/*
 * Has the files in @list held, and sets its List.holder. Returns 0, or a negative errno with a
 * message. *@ret_name is the file whose removal ends the holder; it is set first.
 */
int holder_begin(const struct series *image, Kept__List *list, struct series_name *ret_name,
		 struct err *e);
/* Returns a fresh answer, or else the last one, or NULL. */
Kept__List *holder_ask(const struct series *image, uint32_t holder);

/* Returns the list in the file @name, or NULL. */
Kept__List *holder_read_list(int dir, const char *name);
/* Returns 0 or a negative errno. */
int holder_write_list(int dir, const char *name, const Kept__List *list);

#endif
