/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Removes the temporary files that a killed criu leaves in the job's directories, and that would
 * make the next criu fail. criu gives temporary names to deleted files that are still open: a dump
 * creates links, a restore creates ghost files (ckpt/criu/ghost_files.h). The job's user
 * removes them, not root.
 */
#ifndef MOSIX_CKPT_CRIU_LEFTOVER_FILES_H
#define MOSIX_CKPT_CRIU_LEFTOVER_FILES_H

#include <stddef.h>
#include <sys/types.h>

#include "ckpt/preload/briefing_file.h"
#include "ckpt/process/job_tree.h"

/* Removes the files in @list, which holds NUL-terminated paths in the job. */
void leftover_remove(const char *list, size_t len, const struct job_tree *tree);
/*
 * These open the "/" of the job whose first process is @init, which only root may do, and the
 * directory @path in it. The job's symbolic links cannot lead out of @root. Both return an O_PATH
 * descriptor, or a negative errno.
 */
int leftover_open_root(pid_t init);
int leftover_open_dir(int root, const char *path);
/*
 * Removes the links that a dump has made to the files that the processes in @cgroup have open. The
 * processes must still exist: paths are resolved in the mounts of @init, the job's first process.
 */
void leftover_remove_links(pid_t init, const char *cgroup);

#endif
