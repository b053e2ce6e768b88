/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts child processes and waits for them. child_fork() makes a copy of the caller, child_spawn()
 * runs another program, and child_call() calls one function in a copy.
 */
#ifndef MOSIX_COMMON_SYSTEM_CHILD_H
#define MOSIX_COMMON_SYSTEM_CHILD_H

#include <sys/types.h>

/* The exit code of a child that could not be set up, or could not execute its program. */
#define CHILD_FAILED 127

/* How a child differs from its parent. A zeroed struct asks for a plain fork(). */
struct child_setup {
	const char *cgroup;    /* it starts in this cgroup; see cgroup_fork() */
	const char *name;      /* the name that ps shows */
	bool dies_with_parent; /* it gets SIGKILL when the calling thread ends */
	bool own_session;      /* it leads a new session */
	bool own_group;        /* it leads a new process group */
	bool unblock_signals;
	bool close_fds; /* it keeps only descriptors 0 to 2, and those in @keep */
	int keep[3];
};

/*
 * Returns 0 in the child, once it is set up. Returns the pid or a negative errno in the parent, and
 * a close-on-exec pidfd unless @ret_pidfd is NULL.
 *
 * With a cgroup or a pidfd, the C library does not learn of the child. If the caller has threads,
 * such a child must not allocate memory or take locks.
 */
pid_t child_fork(const struct child_setup *setup, int *ret_pidfd);

/*
 * Calls @fn in a child that may share the caller's memory, which spares the copy. @fn returns the
 * exit code; it must be short, and neither allocate nor lock. Returns the pid or a negative errno.
 */
pid_t child_vfork(int (*fn)(void *arg), void *arg);

/*
 * Runs argv[0], which is searched in PATH unless it has a slash, with no signal blocked. The
 * program gets @in, @out and @err as its descriptors 0, 1 and 2; -1 leaves it the caller's. Returns
 * the pid, or a negative errno, also if the program cannot be executed. Does not copy the caller's
 * memory, and is safe with threads.
 */
pid_t child_spawn(const char *const argv[], int in, int out, int err);

/*
 * Waits until the child @pid has ended, even if signals arrive. Returns its status as waitpid()
 * gives it, so 0 for success, or a negative errno.
 */
int child_wait(pid_t pid);
/* Converts a status of waitpid() as a shell does: to the exit code, or to 128 plus the signal. */
int child_exit_code(int status);

/*
 * Calls @fn in a child, so that the caller survives if it crashes or hangs. @fn returns 0 or a
 * negative errno, and so does the call. The child is called @name, and has only the caller's
 * descriptors 0 to 2. Returns -ECHILD if a signal has ended the child, or kills it and returns
 * -ETIMEDOUT after @timeout_ms.
 */
int child_call(const char *name, int (*fn)(void *arg), void *arg, int timeout_ms);

#endif
