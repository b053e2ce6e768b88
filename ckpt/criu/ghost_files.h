/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Predicts the temporary paths of criu's "ghost" files, and refuses the restore of a job that uses
 * a deleted directory. To restore an open file that was deleted, criu creates NAME.cr.ID.ghost,
 * opens it and removes it.
 *
 * The destination needs these paths for two reasons. A killed criu leaves the files behind, and
 * they would make the next restore fail (ckpt/engine/leftover_files.h). And a ghost file has a new
 * inode, which the comparison of open files must accept (ckpt/state/open_files.h).
 */
#ifndef MOSIX_CKPT_CRIU_GHOST_FILES_H
#define MOSIX_CKPT_CRIU_GHOST_FILES_H

#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

/* True if the images may hold a deleted file. */
bool ghost_files_may_exist(int images);
/*
 * Returns in *ret the temporary paths that criu will use, as the job sees them, each
 * NUL-terminated; *ret_len is 0 if there are none. The caller frees *ret. Skips images and entries
 * that cannot be read. Returns 0, -ENOMEM, or -EISDIR with a message in @e if the job uses a
 * deleted directory; the restore must then not begin.
 */
int ghost_files_list(int images, char **ret, size_t *ret_len, struct err *e);

#endif
