/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts a helper program in a cgroup, with only the given file descriptors and with default signal
 * handling (spawn.h).
 */
#include "daemon/base/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "daemon/base/mosixd.h"

#define SPAWN_FD 3

/* Descriptors are first copied to this number or above, clear of the numbers they will get. */
#define SCRATCH_FD_MIN 64

static int move_fd(int fd, int to)
{
	return dup2(fd, to) < 0 ? -errno : fd_set_cloexec(to, false);
}

static int move_fds(const struct spawn *s)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC), given = 0, r = 0;
	int scratch[1 + SPAWN_MORE_MAX];

	if (null < 0 || dup2(null, STDIN_FILENO) < 0)
		return -errno;
	if (s->fd >= 0) {
		given = 1 + (int)s->extra_fd_count;
		for (int i = 0; i < given; i++) {
			scratch[i] = fcntl(i ? s->extra_fds[i - 1] : s->fd, F_DUPFD_CLOEXEC,
					   SCRATCH_FD_MIN);
			if (scratch[i] < 0)
				return -errno;
		}
	}
	for (int i = 0; i < given && r == 0; i++)
		r = move_fd(scratch[i], SPAWN_FD + i);
	if (r == 0 && close_range((unsigned int)(SPAWN_FD + given), ~0u, 0) < 0)
		r = -errno;
	return r;
}

static _Noreturn void exec_child(const struct spawn *s)
{
	int r;

	for (int i = 1; i < NSIG; i++)
		(void)signal(i, SIG_DFL);
	unsetenv("NOTIFY_SOCKET");
	r = move_fds(s);
	if (r == 0) {
		execv(s->argv[0], (char *const *)s->argv);
		r = -errno;
	}
	log_err("Cannot start %s: %s", s->argv[0], strerror(-r));
	_exit(CHILD_FAILED);
}

int spawn_process(const struct mosixd *d, struct process *ret, const struct spawn *s)
{
	char cgroup[CGROUP_PATH_MAX + 16];
	const struct child_setup setup = {
		.cgroup = cgroup, .own_session = true, .unblock_signals = true};
	struct proc_stat st = {0};
	int fd = -1;
	pid_t pid;

	snprintf(cgroup, sizeof(cgroup), "%s/guests", d->cgroup);
	pid = child_fork(&setup, &fd);
	if (pid < 0)
		return pid;
	if (pid == 0)
		exec_child(s);
	/* The child has not been reaped, so its pid cannot have been reused. */
	(void)proc_stat(pid, &st);
	ret->pid = pid;
	ret->start = st.start;
	ret->pidfd = fd;
	return 0;
}

int spawn_connected(const struct mosixd *d, struct process *ret, struct spawn s)
{
	_cleanup_fd_ int ours = -1;
	int pair[2], r;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	ours = pair[0];
	s.fd = pair[1];
	r = spawn_process(d, ret, &s);
	fd_close(pair[1]);
	return r < 0 ? r : steal_fd(&ours);
}
