/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds open files that criu cannot save or restore with the rights of the job's user
 * (ckpt/preload/user_paths.h).
 */
#ifndef MOSIX_CKPT_FILES_USER_RIGHTS_H
#define MOSIX_CKPT_FILES_USER_RIGHTS_H

#include <sys/stat.h>
#include <sys/types.h>

/*
 * Returns a clause that says what the user lacks, or NULL. @link is the file's link in /proc/@pid,
 * @name its target and @st its cached attributes. Call it after file_reader_become().
 */
const char *user_rights_lacking(pid_t pid, const char *link, const char *name,
				const struct statx *st);

#endif
