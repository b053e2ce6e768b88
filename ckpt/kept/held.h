/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the files and directories that a frozen job has open or mapped, in the worker (list.h). */
#ifndef MOSIX_CKPT_KEPT_HELD_H
#define MOSIX_CKPT_KEPT_HELD_H

#include "ckpt/files/open_files.h"
#include "ckpt/kept/list.h"

/*
 * Adds them with their uses and inode numbers. Skips the deleted ones, which criu saves. Returns 0
 * or a negative errno.
 */
int kept_add_held(Kept__List *list, const struct open_files_job *job, struct snapshot *s);

#endif
