/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Repeats signals through the tether of the root; see proxy.h. */
#include "cli/deputy/proxy.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/number.h"
#include "common/system/proc.h"
#include "job/watcher/deputy_call.h"

/* Between two questions whether the process lives. */
#define FIRST_NSEC 20000000L
#define LAST_NSEC 900000000L

static char *children; /* as /proc lists them */

static int pass_on(pid_t pid, int sig)
{
	return kill(pid | (pid_t)PROXY_PID_BIT, sig);
}

static void on_child(int unused)
{
	const int error = errno;
	uint64_t child;
	int status;

	for (const char *p = children; number_take(&p, 10, &child); p += *p == ' ')
		if (waitpid((pid_t)child, &status, WNOHANG | WUNTRACED) > 0 && !WIFEXITED(status))
			(void)pass_on((pid_t)child, WIFSTOPPED(status) ? SIGSTOP : SIGKILL);
	errno = error;
}

void proxy_watch_children(void)
{
	const struct sigaction action = {.sa_handler = on_child, .sa_flags = SA_RESTART};
	char name[48];
	sigset_t set;

	snprintf(name, sizeof(name), "task/%d/children", (int)getpid());
	if (proc_read(getpid(), name, &children) < 0)
		return;
	sigaction(SIGCHLD, &action, NULL);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
}

void proxy_run(void)
{
	struct timespec pause = {.tv_nsec = FIRST_NSEC};
	sigset_t others;
	int sig = 0;

	(void)close_range(0, ~0u, 0);
	(void)setpgid(0, 0); /* the deputy passes on the signals for the group */
	proxy_watch_children();
	(void)prctl(PR_SET_PDEATHSIG, SIGCHLD); /* the job may have ended, so ask at once */
	sigfillset(&others);
	sigdelset(&others, SIGCHLD);
	while (pass_on(getpid(), MAX(sig, 0)) == 0 || errno != ESRCH) {
		sig = sigtimedwait(&others, NULL, &pause);
		pause.tv_nsec =
			sig < 0 && errno == EAGAIN ? MIN(2 * pause.tv_nsec, LAST_NSEC) : FIRST_NSEC;
	}
}
