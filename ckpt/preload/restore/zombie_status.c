/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job; see zombie_status.h. A process that is to become a
 * zombie sets its name, and then exits or kills itself.
 */
#include "ckpt/preload/restore/zombie_status.h"

#include <dlfcn.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/restore/stop_signal.h"

static int zombie_status = -1; /* in all other processes */

/*
 * This process is root, and has inherited the signal actions of its parent in the job. criu would
 * unblock the signals before it resets them, and leave out 32 and 33. SIGCHLD has criu's own
 * action.
 */
static void reset_signals(void)
{
	const uint64_t default_action[4] = {0};

	for (int sig = 1; sig < NSIG; sig++)
		if (sig != SIGCHLD)
			syscall(SYS_rt_sigaction, sig, default_action, NULL, sizeof(uint64_t));
}

static void prepare_end(void)
{
	const struct briefing_file *b = briefed_file();

	syscall(SYS_prctl, PR_SET_DUMPABLE, 0, 0, 0, 0); /* a core file would go to the user */
	syscall(SYS_rt_sigprocmask, SIG_SETMASK, &(uint64_t){0}, NULL, sizeof(uint64_t));
	/* kill() and si_uid go by the real user. The other IDs keep that user from tracing us. */
	if (b)
		syscall(SYS_setresuid, b->uid, -1, -1);
}

int prctl(int option, ...)
{
	char *args[4];
	va_list ap;

	va_start(ap, option);
	for (size_t i = 0; i < 4; i++)
		args[i] = va_arg(ap, char *);
	va_end(ap);
	if (option == PR_SET_NAME && strncmp(args[0], ZOMBIE_MARK, strlen(ZOMBIE_MARK)) == 0) {
		zombie_status = (int)strtol(args[0] + strlen(ZOMBIE_MARK), &args[0], 10);
		args[0] += *args[0] == ' ';
		reset_signals();
	}
	return (int)syscall(SYS_prctl, option, args[0], args[1], args[2], args[3]);
}

int kill(pid_t pid, int sig)
{
	if (zombie_status >= 0) {
		prepare_end();
		sig = WTERMSIG(zombie_status);
	}
	return stop_signal_kill(pid, sig);
}

void exit(int status)
{
	void (*next)(int);

	if (zombie_status >= 0) {
		prepare_end();
		_exit(WEXITSTATUS(zombie_status));
	}
	*(void **)&next = dlsym(RTLD_NEXT, "exit");
	next(status);
	abort();
}
