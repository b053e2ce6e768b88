/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at what this process would hand down to its program; see ties.h. */
#include "cli/deputy/ties.h"

#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/user/carried_fds.h"
#include "cli/run/user/open_file.h"
#include "cli/run/user/user_io.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/descriptor_title.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"

#define REDIRECT "; close or redirect that descriptor"

/* This and find_tie() return what follows the words "inherits the file NAME", or NULL. */
static const char *find_file_tie(int fd, int flags)
{
	_cleanup_free_ char *path = NULL;

	if (open_file_is_locked(fd))
		return " with a lock" REDIRECT;
	/* The job may get a pipe for such a file, and programs expect that only of their output. */
	if (fd != STDIN_FILENO && (flags & O_ACCMODE) != O_RDONLY)
		return open_file_is_same(fd, STDOUT_FILENO) || open_file_is_same(fd, STDERR_FILENO)
			       ? NULL
			       : " for writing" REDIRECT;
	path = open_file_path(fd);
	if (!path)
		return ", which it could not open again" REDIRECT;
	/* Readers on two nodes cannot share an offset. */
	return open_file_sharers(fd) == SHARERS_ACTIVE ? ", which others read too" REDIRECT : NULL;
}

static bool has_name(int fd)
{
	char first = '/';

	return readlink(fd_link(fd).s, &first, 1) < 0 || first == '/';
}

/* cli/run/user/user_descriptors.h finds further ties among the descriptors above 2. */
static const char *find_tie(int fd)
{
	const int flags = fcntl(fd, F_GETFL), access = flags & O_ACCMODE;
	const bool is_standard = fd <= STDERR_FILENO;
	struct stat st;

	if (flags < 0 || fstat(fd, &st) < 0)
		return REDIRECT;
	if (carried_fd_mode(fd) || user_io_is_null(&st))
		return NULL;
	if (is_standard && flags & (O_NONBLOCK | O_DIRECT | O_PATH))
		return " with O_NONBLOCK, O_DIRECT or O_PATH" REDIRECT;
	/* Only our own terminal can travel. */
	if (S_ISCHR(st.st_mode))
		return tcgetsid(fd) != getsid(0) ? REDIRECT : NULL;
	if (is_standard && (fd == STDIN_FILENO) != (access == O_RDONLY))
		return REDIRECT;
	if (S_ISREG(st.st_mode))
		return find_file_tie(fd, flags);
	/* Anybody may read a named pipe, and a child that comes home could not get it back. */
	if (!S_ISFIFO(st.st_mode) || access == O_RDWR || (access == O_RDONLY && has_name(fd)))
		return REDIRECT;
	return NULL;
}

static bool blame(int fd, const char *tie, struct err *obstacle)
{
	return err_set(obstacle, true, "inherits %s%s", descriptor_title(getpid(), fd).s, tie);
}

void ties_blame_descriptor(int fd, struct err *obstacle)
{
	(void)blame(fd, REDIRECT, obstacle);
}

static bool has_tied_descriptor(struct err *obstacle)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};

	if (proc_fds_open(&f, getpid()) < 0)
		return true;
	while (proc_fds_next(&f)) {
		const char *tie = fcntl(f.number, F_GETFD) == 0 ? find_tie(f.number) : NULL;

		if (tie)
			return blame(f.number, tie, obstacle);
	}
	return false;
}

static bool has_timer(__itimer_which_t which)
{
	struct itimerval timer;

	return getitimer(which, &timer) < 0 || timerisset(&timer.it_value);
}

/* True if a job gets this scheduling policy on every node. */
static bool has_common_policy(void)
{
	const int policy = sched_getscheduler(0);

	return policy == SCHED_OTHER || policy == SCHED_BATCH || policy == SCHED_IDLE;
}

static bool has_limited_speculation(unsigned long which)
{
	const int state = prctl(PR_GET_SPECULATION_CTRL, which, 0, 0, 0);

	return state > 0 && (unsigned int)state & PR_SPEC_PRCTL &&
	       (unsigned int)state & (PR_SPEC_DISABLE | PR_SPEC_FORCE_DISABLE);
}

/* A split keeps them (ckpt/process/own_settings.h), but a new start would not. */
static bool has_own_restrictions(void)
{
	int tsc = PR_TSC_ENABLE;

	(void)prctl(PR_GET_TSC, &tsc);
	return prctl(PR_GET_MDWE, 0, 0, 0, 0) > 0 || tsc != PR_TSC_ENABLE ||
	       has_limited_speculation(PR_SPEC_STORE_BYPASS) ||
	       has_limited_speculation(PR_SPEC_INDIRECT_BRANCH);
}

/* These outlast execve(), but a job does not get them. */
static bool has_own_state(struct err *obstacle)
{
	int reaps = 0;
	siginfo_t child;
	sigset_t pending;

	if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0 ||
	    prctl(PR_GET_CHILD_SUBREAPER, &reaps) < 0 || reaps)
		return err_set(obstacle, true, "inherits children; start it without exec");
	if (personality(UINT_MAX) != PER_LINUX || !has_common_policy())
		return err_set(obstacle, true,
			       "has its own personality or scheduling policy; start it without "
			       "setarch or chrt");
	if (has_own_restrictions())
		return err_set(obstacle, true, "inherits restrictions such as PR_SET_MDWE");
	if (has_timer(ITIMER_REAL) || has_timer(ITIMER_VIRTUAL) || has_timer(ITIMER_PROF))
		return err_set(obstacle, true, "inherits a timer; limit its time with timeout(1)");
	return sigpending(&pending) < 0 || !sigisemptyset(&pending);
}

/* A shell has given the terminal to this program, which may well be an editor. */
static bool is_interactive(void)
{
	return tcgetpgrp(STDIN_FILENO) == getpid() && isatty(STDOUT_FILENO);
}

static bool names_processes(char *const *argv)
{
	for (; *argv; argv++)
		if (path_is_within(*argv, "/proc"))
			return true;
	return false;
}

/* The program would only come home for it. Returns the descriptor, or -1. */
static int find_named_kept(char *const *words)
{
	for (; *words; words++) {
		const int fd = (int)(number_after(*words, "/fd/", 10) & INT_MAX);

		if (fd > STDERR_FILENO && carried_fd_mode(fd) == CARRIED_KEPT)
			return fd;
	}
	return -1;
}

bool ties_keep_here(const char *path, char *const *argv, struct err *obstacle)
{
	char cwd[PATH_MAX];
	int named;

	if (!strchr(path, '/') || !getcwd(cwd, sizeof(cwd)) || is_interactive())
		return true;
	if (path_is_of_node(path) || path_is_of_node(cwd))
		return err_set(obstacle, true,
			       "needs %.200s, which only this node has; use another directory",
			       path_is_of_node(path) ? path : cwd);
	if (names_processes(argv))
		return err_set(obstacle, true, "has an argument in /proc; pass an ordinary file");
	if (has_own_state(obstacle) || has_tied_descriptor(obstacle))
		return true;
	named = find_named_kept(argv);
	if (named < 0)
		named = find_named_kept(environ);
	return named >= 0 && blame(named, " by way of /dev/fd; pass the file's own name", obstacle);
}
