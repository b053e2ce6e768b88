/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Repeats signals through the tether of the root; see proxy.h. */
#include "cli/run/family/proxy.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/system/proc.h"
#include "job/watcher/deputy_call.h"

/* Between two questions whether the process lives. */
#define FIRST_NSEC 20000000L
#define LAST_NSEC 900000000L
#define RETRY_USEC 100000
#define PROXIES_MAX 64 /* more than a split takes along */

static struct {
	pid_t deputy;
	pid_t pids[PROXIES_MAX];
	bool is_buried[PROXIES_MAX];
	size_t count;
	int ends; /* epoll on their pidfds */
} proxies = {.ends = -1};

/* Returns false if the process has ended. EPERM means that its node does not answer. */
static bool pass_on(pid_t pid, int sig)
{
	while (syscall(SYS_kill, (long)pid | PROXY_PID_BIT, (long)sig, (long)proxies.deputy) < 0) {
		if (!sig || (errno != EPERM && errno != EINTR))
			return errno != ESRCH;
		usleep(RETRY_USEC);
	}
	return true;
}

static int add_proxy(void *unused, pid_t pid)
{
	if (proxies.count < PROXIES_MAX)
		proxies.pids[proxies.count++] = pid;
	return 0;
}

static void on_child(int unused)
{
	const int error = errno;
	int status;

	for (size_t i = 0; i < proxies.count; i++)
		if (waitpid(proxies.pids[i], &status, WNOHANG | WUNTRACED) > 0 &&
		    !WIFEXITED(status))
			(void)pass_on(proxies.pids[i],
				      WIFSTOPPED(status) ? SIGSTOP : WTERMSIG(status));
	errno = error;
}

/* A child may have been killed before it became a proxy. */
static void watch_children(void)
{
	const struct sigaction action = {.sa_handler = on_child, .sa_flags = SA_RESTART};
	sigset_t set;

	sigaction(SIGCHLD, &action, NULL);
	on_child(0);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
}

void proxy_run(pid_t deputy)
{
	struct timespec pause = {.tv_nsec = FIRST_NSEC};
	sigset_t others;
	siginfo_t info;
	int sig = 0;

	proxies.deputy = deputy;
	(void)close_range(0, ~0u, 0);
	(void)setpgid(0, 0); /* the deputy passes on the signals for the group */
	(void)proc_each_child(getpid(), add_proxy, NULL);
	watch_children();
	(void)prctl(PR_SET_PDEATHSIG, SIGCHLD); /* the job may have ended, so ask at once */
	sigfillset(&others);
	sigdelset(&others, SIGCHLD);
	while (pass_on(getpid(), MAX(sig, 0))) {
		sig = sigtimedwait(&others, &info, &pause);
		/* The deputy has got mosix-init's SIGTERM too, and sends it to all of its job. */
		if (sig == SIGTERM && info.si_pid == 1)
			sig = 0;
		pause.tv_nsec =
			sig < 0 && errno == EAGAIN ? MIN(2 * pause.tv_nsec, LAST_NSEC) : FIRST_NSEC;
	}
}

/* If the proxy has ended by itself, its process is gone already. */
static void bury(size_t index)
{
	(void)pass_on(proxies.pids[index], SIGKILL);
	proxies.is_buried[index] = true;
}

void proxies_add(pid_t pid)
{
	struct epoll_event once = {.events = EPOLLIN | EPOLLONESHOT, .data.u64 = proxies.count};
	int pidfd;

	if (pid <= 1 || proxies.count == PROXIES_MAX)
		return;
	if (!proxies.count) {
		proxies.deputy = getpid();
		proxies.ends = epoll_create1(EPOLL_CLOEXEC);
	}
	proxies.pids[proxies.count] = pid;
	atomic_signal_fence(memory_order_seq_cst); /* on_child() reads the list */
	proxies.count++;
	pidfd = pidfd_open(pid, 0);
	if (pidfd >= 0)
		(void)epoll_ctl(proxies.ends, EPOLL_CTL_ADD, pidfd, &once);
	else if (errno == ESRCH)
		bury(once.data.u64);
	watch_children();
}

int proxies_fd(void)
{
	return proxies.ends;
}

void proxies_bury(void)
{
	struct epoll_event ended;

	while (epoll_wait(proxies.ends, &ended, 1, 0) == 1)
		bury(ended.data.u64);
}

bool proxies_have(pid_t pid)
{
	for (size_t i = 0; i < proxies.count; i++)
		if (proxies.pids[i] == pid && !proxies.is_buried[i])
			return true;
	return false;
}
