/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Only root may ask the write tracker what a restore would undo, or see who has a named pipe open.
 * So mosix-verify leaves a child of root behind, which answers these two questions.
 */
#ifndef MOSIX_CKPT_VERIFY_PREVIEW_H
#define MOSIX_CKPT_VERIFY_PREVIEW_H

#include "common/witness/request.h"

/* Starts the child. Call it as root. Returns 0 or a negative errno. */
int preview_prepare(uid_t caller);
bool preview_is_pipe_open(dev_t dev, ino_t inode);
/*
 * Calls @say for each line of the tracker's answer. @m has the flags and files of the request, and
 * @further is as for witness_ask().
 */
void preview_ask(const Mosix__CheckpointHead *head, struct witness_request *m,
		 const struct packer *further, void (*say)(const char *text, bool is_obstacle));

#endif
