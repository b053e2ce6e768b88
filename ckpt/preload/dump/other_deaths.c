/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces wait4() and waitpid() in criu during a dump; see other_deaths.h. */
#include "ckpt/preload/dump/other_deaths.h"

#include <signal.h>
#include <stdbool.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static volatile sig_atomic_t patient; /* the thread that ran last, or 0 */
static volatile sig_atomic_t is_running;

/*
 * criu also lets threads run while it collects them, and must see every death then. It runs its own
 * code only with blocked signals.
 */
void other_deaths_note_request(enum __ptrace_request request, pid_t tid)
{
	static bool has_collected;

	has_collected |= request == PTRACE_SETSIGMASK;
	if (!has_collected || (request != PTRACE_CONT && request != PTRACE_SYSCALL))
		return;
	patient = tid;
	is_running = true;
}

/*
 * Reaps other dead threads until there is any other news. Linux reports the death of a main thread
 * only when its other threads are reaped, so a wait for the patient alone could last for ever.
 */
static void reap_others(int options)
{
	for (;;) {
		siginfo_t news = {0};

		if (waitid(P_ALL, 0, &news, WEXITED | WNOWAIT | __WALL | (options & WNOHANG)) < 0 ||
		    !news.si_pid || news.si_pid == patient || news.si_code == CLD_TRAPPED ||
		    waitid(P_PID, (id_t)news.si_pid, &news, WEXITED | __WALL) < 0)
			return;
	}
}

/* Only criu's SIGCHLD handler uses WNOHANG, and criu installs it between two runs of a thread. */
pid_t wait4(pid_t pid, int *ret_status, int options, struct rusage *ret_usage)
{
	pid_t found;

	if (patient && (pid == -1 || pid == patient) && (is_running || options & WNOHANG)) {
		reap_others(options);
		pid = patient;
	}
	found = (pid_t)syscall(SYS_wait4, pid, ret_status, options, ret_usage);
	if (found > 0 && found == patient)
		is_running = false;
	return found;
}

pid_t waitpid(pid_t pid, int *ret_status, int options)
{
	return wait4(pid, ret_status, options, NULL);
}
