/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Removes the temporary files that a killed criu leaves in the job's directories, and that would
 * make the next criu fail. criu gives temporary names to deleted files that are still open: a dump
 * creates links, a restore creates ghost files (ckpt/criu/ghost_files.h).
 */
#ifndef MOSIX_CKPT_ENGINE_LEFTOVER_FILES_H
#define MOSIX_CKPT_ENGINE_LEFTOVER_FILES_H

#include <stddef.h>
#include <sys/types.h>

#define LEFTOVER_LINK "link_remap." /* prefix of the links that a dump creates */

struct leftover_mount {
	const char *mountpoint; /* in the job */
	const char *source;     /* its path in the caller's mount namespace */
};

/*
 * Removes the files in @list, which holds NUL-terminated paths in the job. @mounts are the job's
 * mounts, including "/". Symbolic links cannot lead out of these mounts.
 */
void leftover_remove(const char *list, size_t len, const struct leftover_mount *mounts,
		     size_t count);
/*
 * Opens the directory @path of a job whose "/" is @root, with O_PATH. The job's symbolic links
 * cannot lead out of @root. Returns the descriptor, or a negative errno.
 */
int leftover_open_dir(const char *root, const char *path);
/*
 * Removes the links that a dump has made to the files that the processes in @cgroup have open. The
 * processes must still exist: paths are resolved in the mounts of @init, the job's first process.
 */
void leftover_remove_links(pid_t init, const char *cgroup);

#endif
