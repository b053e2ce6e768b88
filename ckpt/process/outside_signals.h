/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a tracer runs its own code in a thread without disturbing the process's signals. Injected
 * calls (inject.h) and criu (ckpt/preload/dump/interference.h) follow the same rule: the kernel
 * keeps all signals and the stopped state, and the tracer neither takes nor makes up any.
 *
 * The tracer blocks all signals, so they stay pending. Three get through nonetheless:
 *
 * - SIGSTOP cannot be blocked, and the tracer passes it on at once. The process is then stopped,
 *   although the tracer can go on running its threads. They stop when it detaches.
 * - SIGCONT ends that state when it is sent. Both changes only add a stop to the thread's run.
 * - SIGTRAP must not be blocked, or the tracer's own traps would reset its handler. The tracer
 *   holds one that a process has sent, and sends it again when the thread has stopped running.
 */
#ifndef MOSIX_CKPT_PROCESS_OUTSIDE_SIGNALS_H
#define MOSIX_CKPT_PROCESS_OUTSIDE_SIGNALS_H

#include <signal.h>
#include <stdbool.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

/* True if @stop, as from thread_wait(), is for a SIGTRAP that was sent. Holds it in @held then. */
static inline bool outside_trap_hold(pid_t tid, int stop, siginfo_t *held)
{
	siginfo_t si;

	if (stop != SIGTRAP || ptrace(PTRACE_GETSIGINFO, tid, NULL, &si) < 0 || si.si_code > 0)
		return false;
	*held = si;
	return true;
}

/* Sends the signal in @held again, if there is one. Linux lets nobody forge that of a kill(). */
static inline void outside_trap_return(pid_t tid, siginfo_t *held)
{
	if (!held->si_signo)
		return;
	if (held->si_code == SI_TKILL)
		(void)syscall(SYS_tkill, tid, SIGTRAP);
	else if (syscall(SYS_rt_sigqueueinfo, tid, SIGTRAP, held) < 0)
		(void)kill(tid, SIGTRAP);
	held->si_signo = 0;
}

#endif
