/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-keeper; see keeper.h. It touches only the job's cgroup, so no other node can block it. */
#include "job/guest/keeper.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/confine.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"

[[noreturn]] static void keep_job(int sk, int timer, const char *cgroup)
{
	struct pollfd p[2] = {{.fd = sk}, {.fd = timer, .events = POLLIN}};
	uint64_t ticks;
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	close_range(0, STDERR_FILENO, 0);
	/* Root owns the files of the cgroup. */
	(void)confine_capabilities(CAP_BIT(CAP_KILL));
	(void)call_filter_install(CALLS_OF_AGENT);
	while (poll(p, 2, -1) < 0 || !(p[0].revents & POLLHUP)) {
		if (read(timer, &ticks, sizeof(ticks)) > 0)
			(void)cgroup_freeze(cgroup, 0);
	}
	cgroup_kill(cgroup, JOB_KILL_MS);
	_exit(0);
}

int keeper_start(struct keeper *k, const char *cgroup)
{
	_cleanup_fd_ int timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	int sk[2], pidfd;
	pid_t pid;

	if (timer < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	pid = child_fork(&(struct child_setup){.name = "mosix-keeper",
					       .close_fds = true,
					       .keep = {sk[1], timer}},
			 &pidfd);
	if (pid == 0)
		keep_job(sk[1], timer, cgroup);
	fd_close(sk[1]);
	if (pid < 0) {
		fd_close(sk[0]);
		return pid;
	}
	*k = (struct keeper){pid, pidfd, sk[0], steal_fd(&timer)};
	return 0;
}

/* The timer repeats each second, because mosixd may thaw the job. */
int keeper_set_deadline(const struct keeper *k, int64_t ms)
{
	const struct itimerspec t = {.it_interval = {.tv_sec = 1},
				     .it_value = {ms / 1000, ms % 1000 * 1000000}};

	return timerfd_settime(k->timer, TFD_TIMER_ABSTIME, &t, NULL) < 0 ? -errno : 0;
}

bool keeper_is_alive(const struct keeper *k)
{
	return poll(&(struct pollfd){.fd = k->socket}, 1, 0) <= 0;
}

void keeper_stop(struct keeper *k)
{
	if (!k->pid)
		return;
	pidfd_send_signal(k->pidfd, SIGKILL, NULL, 0);
	(void)fd_wait(k->pidfd, POLLIN, -1); /* it may be the child of an earlier guest */
	waitid(P_PIDFD, (id_t)k->pidfd, &(siginfo_t){0}, WEXITED);
	close(k->pidfd);
	close(k->socket);
	close(k->timer);
	k->pid = 0;
}
