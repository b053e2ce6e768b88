/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reaps the guest's children and tracees; see children.h. */
#include "job/guest/children.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

static ev_io signals;
static bool may_have_zombies;

static void take_signal(void)
{
	struct signalfd_siginfo si;

	may_have_zombies |= read(signals.fd, &si, sizeof(si)) > 0;
}

static void on_signal(struct ev_loop *loop, ev_io *w, int revents)
{
	take_signal();
}

int children_init(struct ev_loop *loop)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	if (prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0 || sigprocmask(SIG_BLOCK, &set, NULL) < 0)
		return -errno;
	fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	if (fd < 0)
		return -errno;
	/* The old descriptor wakes the loop only for the signals of the guest that has died. */
	if (ev_is_active(&signals)) {
		ev_io_stop(loop, &signals);
		close(signals.fd);
	}
	ev_io_init(&signals, on_signal, fd, EV_READ);
	ev_io_start(loop, &signals);
	return 0;
}

void children_reap(pid_t spared, pid_t also_spared)
{
	while (may_have_zombies) {
		siginfo_t si = {0};

		if (waitid(P_ALL, 0, &si, WEXITED | WNOHANG | WNOWAIT | __WALL) < 0 || !si.si_pid)
			may_have_zombies = false;
		else if (si.si_pid == spared || si.si_pid == also_spared)
			return;
		else
			waitpid(si.si_pid, NULL, WNOHANG | __WALL);
	}
}

void children_wait(int timeout_ms)
{
	poll(&(struct pollfd){.fd = signals.fd, .events = POLLIN}, 1, timeout_ms);
	take_signal();
}
