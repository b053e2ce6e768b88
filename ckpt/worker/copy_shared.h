/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends a job's shared memory file by file, to a destination that receives the pages straight into
 * the files that the job will map. The source's worker calls this in each round (copy_rounds.c).
 *
 * The last round compares every page of the frozen job with what was sent, unless
 * ckpt/memory/shared_watch.h proves it unchanged. So it does not matter who has changed a page, how
 * or when. All functions that return int return 0 or a negative errno.
 */
#ifndef MOSIX_CKPT_WORKER_COPY_SHARED_H
#define MOSIX_CKPT_WORKER_COPY_SHARED_H

#include "ckpt/worker/source.h"

struct shared_copy;

int shared_copy_new(struct shared_copy **ret);
struct shared_copy *shared_copy_free(struct shared_copy *c);

/*
 * Begins a round. Chooses files among the copier's shared areas, marks their areas as taken, and
 * tells the destination which files have come or gone. The last round hides their pages from criu.
 */
int shared_copy_choose(struct shared_copy *c, struct source *s);
/*
 * Sends the changed pages of these files. In the last round criu may save the job meanwhile: it
 * borrows only executable memory for its code, and no such file is chosen.
 */
int shared_copy_send(struct shared_copy *c, struct source *s);

#endif
