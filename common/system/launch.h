/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs a program for a caller that starts many and must never block. fork() would copy the caller's
 * mappings, which is a large part of a job's start. posix_spawn() would wait until the kernel has
 * opened the program, and a file server or a gate of /mfs may delay that for any time.
 */
#ifndef MOSIX_COMMON_SYSTEM_LAUNCH_H
#define MOSIX_COMMON_SYSTEM_LAUNCH_H

#include <stddef.h>
#include <sys/types.h>

#define LAUNCH_FDS_MAX 5

struct launch {
	const char *const *argv; /* argv[0] is the path */
	const char *cgroup;      /* it starts in this cgroup, as with cgroup_fork(); or NULL */
	const char *unset;       /* "NAME=" of a variable that it does not inherit; or NULL */
	int fds[LAUNCH_FDS_MAX]; /* become its descriptors 3 and up */
	size_t fd_count;
};

/*
 * Keeps launches cheap for a caller that will open many descriptors. Call it before those. A child
 * then takes the caller's output as it is when the child first runs.
 */
void launch_prepare(void);
/*
 * Returns the child's pid and a close-on-exec pidfd, or a negative errno. The program leads a new
 * session, has default signal handling, reads /dev/null, and shares the caller's output. If it
 * cannot be executed, the child logs that and exits with CHILD_FAILED. Only one thread may call
 * this.
 */
pid_t launch_program(const struct launch *l, int *ret_pidfd);
/* A new child may have copies of all our descriptors until it runs. This waits briefly for that. */
void launch_await_closes(void);

#endif
