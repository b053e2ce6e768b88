/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts a helper program in a cgroup, with only the given file descriptors and with default signal
 * handling (spawn.h).
 */
#include "daemon/base/spawn.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/launch.h"
#include "common/system/proc.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/mosixd.h"

static_assert(1 + SPAWN_MORE_MAX <= LAUNCH_FDS_MAX, "all descriptors fit");

int spawn_process(const struct mosixd *d, struct process *ret, const struct spawn *s)
{
	char cgroup[CGROUP_PATH_MAX + 16];
	struct launch l = {s->argv, cgroup, "NOTIFY_SOCKET=", {s->fd}, s->fd >= 0};
	struct proc_stat st = {0};
	int fd = -1;
	pid_t pid;

	if (!s->logs_for_jobs || !jobs_cgroup_find_anchor(cgroup, sizeof(cgroup)))
		snprintf(cgroup, sizeof(cgroup), "%s/guests", d->cgroup);
	for (size_t i = 0; s->fd >= 0 && i < s->extra_fd_count; i++)
		l.fds[l.fd_count++] = s->extra_fds[i];
	pid = launch_program(&l, &fd);
	if (pid < 0)
		return pid;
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
