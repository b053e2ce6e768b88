/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes the job's files into a checkpoint (ckpt/kept/list.h), for "mosix-store save".
 *
 * Files that the job may change are read while it is frozen, and only the pieces that differ from
 * the base are stored. Programs and large inputs are read after it has resumed, and count only if
 * their size and times have stayed the same. In a series they go on a shelf (series.h).
 */
#ifndef MOSIX_CKPT_CHECKPOINT_SAVE_FILES_H
#define MOSIX_CKPT_CHECKPOINT_SAVE_FILES_H

#include "ckpt/checkpoint/series.h"
#include "ckpt/checkpoint/store.h"

struct save_files;

/* All of this must outlive the struct save_files. */
struct save_files_setup {
	struct store *store;
	const struct series *series;
	struct checkpoint_file *file;
	Kept__List *list;                /* from the worker */
	const Kept__List *of_base;       /* or NULL */
	const char *shelf_name;          /* while it is unfinished */
	int (*flush)(uint64_t on_shelf); /* is called after each piece */
};

/* These return 0, or a negative errno with a message in the store. Call them in this order. */

/* While the job is frozen, after the image stream. Sets *@ret even if it fails. */
int save_files_begin(struct save_files **ret, const struct save_files_setup *setup);
/* Writes the remaining contents and the list, and sets the store's warning. */
int save_files_finish(struct save_files *s);
/* Gives a new shelf its name, just before the checkpoint gets its own. */
int save_files_publish(struct save_files *s);

void save_files_free(struct save_files *s);

#endif
