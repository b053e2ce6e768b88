/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts child processes and waits for them; see child.h. */
#include "common/system/child.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/cgroup.h"

/* A child that waits for a file server may not die at all, and is then left behind. */
#define DEATH_MS 1000
#define VFORK_STACK_BYTES (32 << 10)
#ifdef __SANITIZE_THREAD__
#define VFORK_FLAGS 0 /* it takes each clone() for a fork */
#else
#define VFORK_FLAGS (CLONE_VM | CLONE_VFORK)
#endif

static void close_other_fds(const struct child_setup *s)
{
	for (unsigned int next = STDERR_FILENO + 1, kept; next; next = kept + 1) {
		kept = ~0u;
		for (size_t i = 0; i < ARRAY_SIZE(s->keep); i++)
			if (s->keep[i] >= (int)next)
				kept = MIN(kept, (unsigned int)s->keep[i]);
		if (kept > next)
			close_range(next, kept - 1, 0);
	}
}

static void set_up_child(const struct child_setup *s, pid_t parent)
{
	sigset_t none;

	if (s->dies_with_parent) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		/* The parent may have ended already. From another pid namespace it shows as 0. */
		if (getppid() != parent && getppid() != 0)
			_exit(CHILD_FAILED);
	}
	if (s->name)
		(void)prctl(PR_SET_NAME, s->name);
	if (s->own_session)
		setsid();
	if (s->own_group)
		setpgid(0, 0);
	if (s->close_fds)
		close_other_fds(s);
	if (s->unblock_signals) {
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
	}
}

pid_t child_fork(const struct child_setup *setup, int *ret_pidfd)
{
	_cleanup_fd_ int unwanted = -1;
	const pid_t parent = getpid();
	pid_t pid;

	if (setup->cgroup || ret_pidfd)
		pid = cgroup_fork(setup->cgroup, 0, ret_pidfd ? ret_pidfd : &unwanted);
	else if ((pid = fork()) < 0)
		return -errno;
	if (pid == 0)
		set_up_child(setup, parent);
	return pid;
}

pid_t child_vfork(int (*fn)(void *arg), void *arg)
{
	alignas(16) char stack[VFORK_STACK_BYTES];
	sigset_t all, before;
	pid_t pid;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	pid = clone(fn, stack + sizeof(stack), VFORK_FLAGS | SIGCHLD, arg);
	if (pid < 0)
		pid = -errno;
	sigprocmask(SIG_SETMASK, &before, NULL);
	return pid;
}

pid_t child_spawn(const char *const argv[], int in, int out, int err)
{
	const int fds[] = {in, out, err};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t none;
	pid_t pid = 0;
	int r = 0;

	sigemptyset(&none);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &none);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&files);
	for (int i = 0; i <= STDERR_FILENO && r == 0; i++)
		if (fds[i] >= 0)
			r = posix_spawn_file_actions_adddup2(&files, fds[i], i);
	if (r == 0)
		r = posix_spawnp(&pid, argv[0], &files, &attr, (char *const *)argv, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return r ? -r : pid;
}

int child_wait(pid_t pid)
{
	int status;

	/* To waitpid(), these would mean any child. */
	if (pid <= 0)
		return -ECHILD;
	return TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0 ? -errno : status;
}

int child_exit_code(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int child_call(const char *name, int (*fn)(void *arg), void *arg, int timeout_ms)
{
	const struct child_setup setup = {
		.name = name, .dies_with_parent = true, .close_fds = true};
	const pid_t pid = child_fork(&setup, NULL);
	_cleanup_fd_ int pidfd = -1;
	int status, r;

	if (pid < 0)
		return pid;
	if (pid == 0)
		_exit(-fn(arg));
	pidfd = pidfd_open(pid, 0);
	if (pidfd >= 0 && fd_poll(pidfd, POLLIN, timeout_ms) && waitpid(pid, &status, 0) == pid)
		return WIFEXITED(status) ? -WEXITSTATUS(status) : -ECHILD;
	r = pidfd < 0 ? -errno : -ETIMEDOUT;
	kill(pid, SIGKILL);
	(void)fd_wait(pidfd, POLLIN, DEATH_MS);
	waitpid(pid, NULL, WNOHANG);
	return r;
}
