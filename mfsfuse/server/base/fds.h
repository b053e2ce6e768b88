/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reopens and examines descriptors, also those with O_PATH. The working directory of all threads is
 * /proc/self/fd.
 */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_FDS_H
#define MOSIX_MFSFUSE_SERVER_BASE_FDS_H

#include <limits.h>
#include <sys/types.h>

/*
 * "N" for descriptor N: a path relative to the working directory. fd_link() and fd_reopen() need
 * /proc in the root directory, which a served tree (--root) does not have.
 */
struct fd_path {
	char s[16];
};
struct fd_path fd_path(int fd);
/* Gets the path that the kernel reports for @fd. Returns 0 or a negative errno. */
int fd_read_path(int fd, char ret[PATH_MAX]);
/* Reopens @fd with the thread's current credentials. Returns a descriptor or a negative errno. */
int reopen_fd(int fd, int flags);

bool has_mode(int fd, mode_t type, mode_t all, mode_t none);
bool has_xattr(int fd, const char *name);
/* A client cannot tell from a listing which names such a directory has. */
bool dir_ignores_case(int fd);
/*
 * Waits for the writes to a local file that are under way. Linux sets the times at their start, so
 * no time would ever show a client that the bytes read meanwhile are old.
 */
void file_await_writes(int fd);

#endif
