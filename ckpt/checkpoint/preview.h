/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Only root may ask the write tracker what a restore would undo, or see who has a named pipe open.
 * So mosix-verify and mosix-store leave a child of root behind, which answers these questions.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_PREVIEW_H
#define MOSIX_CKPT_CHECKPOINT_PREVIEW_H

#include "common/witness/request.h"

/*
 * Starts the child. Call it as root. @tree is home's "/" in /mfs, or NULL at home. Returns 0 or a
 * negative errno.
 */
int preview_prepare(uid_t caller, const char *tree);
/* Asks WITNESS_CHECK about @files. @restore is NULL for a dry run. */
bool preview_is_sole_author(const Mosix__CheckpointHead *head,
			    const Mosix__CheckpointRequest *restore, const struct packer *files);
bool preview_is_pipe_open(dev_t dev, ino_t inode);
/*
 * Calls @say for each line of the tracker's answer. @m has the flags and files of the request, and
 * @further is as for witness_ask().
 */
void preview_ask(const Mosix__CheckpointHead *head, struct witness_request *m,
		 const struct packer *further, void (*say)(const char *text, bool is_obstacle));

#endif
