/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Preloaded into criu when it restores a job; see stop_signal.h. */
#include "ckpt/preload/restore/stop_signal.h"

#include <errno.h>
#include <signal.h>
#include <stdint.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ckpt/process/inject.h"

/* Lets the thread go on with @signal. Returns its next stop, as thread_wait() does, or 0. */
static int next_stop(pid_t tid, long signal)
{
	int status;

	if (syscall(SYS_ptrace, PTRACE_SYSCALL, tid, 0L, signal) < 0 ||
	    TEMP_FAILURE_RETRY(syscall(SYS_wait4, tid, &status, __WALL, NULL)) < 0)
		return 0;
	return WIFSTOPPED(status) ? status >> 8 : 0;
}

/* The thread runs no instruction. Linux ignores such a signal in an orphaned process group. */
static bool stop_by(pid_t pid, int signal)
{
	const uint64_t others = ~SIGNAL_BIT(signal);
	uint64_t own;
	bool is_stopped;

	if (syscall(SYS_ptrace, PTRACE_GETSIGMASK, pid, sizeof(own), &own) < 0)
		return false;
	is_stopped = syscall(SYS_ptrace, PTRACE_SETSIGMASK, pid, sizeof(others), &others) == 0 &&
		     syscall(SYS_tkill, pid, SIGSTOP) == 0 && next_stop(pid, 0) == SIGSTOP &&
		     syscall(SYS_ptrace, PTRACE_INTERRUPT, pid, 0L, 0L) == 0 &&
		     next_stop(pid, signal) == (signal | PTRACE_EVENT_STOP << 8);
	(void)syscall(SYS_ptrace, PTRACE_SETSIGMASK, pid, sizeof(own), &own);
	return is_stopped;
}

int stop_signal_kill(pid_t pid, int signal)
{
	const bool stops = signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;

	if (stops && stop_by(pid, signal))
		return 0;
	return (int)syscall(SYS_kill, pid, stops ? SIGSTOP : signal);
}
