/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which files a restore makes for a moment, for those that the job has open without a name.
 */
#ifndef MOSIX_CKPT_CRIU_GHOST_FILES_H
#define MOSIX_CKPT_CRIU_GHOST_FILES_H

#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

/* True if the images may hold a deleted file. */
bool ghosts_may_exist(int images);
/* Their paths in the job, each with its NUL, the caller's to free(); none: *ret_len is 0. What
 * cannot be read is left out. 0, -ENOMEM, or -EISDIR if there is a directory among them: criu
 * must not restore that. */
int ghosts_list(int images, char **ret, size_t *ret_len, struct err *e);

#endif
