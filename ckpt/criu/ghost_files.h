/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the ghost files in a set of images, for the worker. To restore a file that the job has open
 * but that was deleted, criu creates a temporary "ghost" file, opens it and removes it.
 */
#ifndef MOSIX_CKPT_CRIU_GHOST_FILES_H
#define MOSIX_CKPT_CRIU_GHOST_FILES_H

#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

/* True if the images may hold a deleted file. */
bool ghost_files_may_exist(int images);
/*
 * Returns in *ret the paths of the ghost files in the job, each NUL-terminated; *ret_len is 0 if
 * there are none. The caller frees *ret. Skips entries that cannot be read. Returns 0, -ENOMEM, or
 * -EISDIR if one is a directory, which criu must not restore.
 */
int ghost_files_list(int images, char **ret, size_t *ret_len, struct err *e);

#endif
