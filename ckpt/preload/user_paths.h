/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides with whose rights criu uses a path. criu runs as root, and the job's user chooses the
 * names of the job's files and can change at any time where they lead. So every call on a path runs
 * with the user's IDs and groups, and without capabilities, unless the path provably stays in
 * criu's images, /proc or /sys.
 *
 * A job can hold a file that its user cannot open: it has created the file read-only, or the modes
 * have changed since. Root then finds the file with O_PATH, which has no effect on it, and reopens
 * that descriptor if it is the very file that the job holds. Root never creates, links, removes or
 * changes anything for a job.
 *
 * For a job of root, and until the briefing is ready, these functions change no rights. Like system
 * calls they return -1 with errno set.
 */
#ifndef MOSIX_CKPT_PRELOAD_USER_PATHS_H
#define MOSIX_CKPT_PRELOAD_USER_PATHS_H

#include <sys/stat.h>

int user_paths_open(int dir, const char *path, int flags, mode_t mode);
int user_paths_stat(int dir, const char *path, struct stat *ret, int flags);
int user_paths_fstat(int fd, struct stat *ret);

/*
 * Enclose any other call on @path; NULL stands for a path that is certainly the job's. Make the
 * call only if user_paths_begin() returns true, and pass its result through user_paths_end().
 */
bool user_paths_begin(int dir, const char *path);
long user_paths_end(long result);
/* Like user_paths_begin(), for a call that changes nothing and so may be root's in /proc. */
bool user_paths_begin_reading(int dir, const char *path);
/* Like user_paths_begin(), for a call whose caller a unix socket will name to its peer. */
bool user_paths_begin_socket(void);

/* Call it when criu has built the job's mounts, some of which only root may be able to reach. */
void user_paths_mounted(void);
/* While @on, all paths are the library's own. */
void user_paths_suspend(bool on);

#endif
