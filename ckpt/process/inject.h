/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a thread of another process run system calls, for things that a process can only do for
 * itself. The guest and the worker use this on the job's processes. No code is modified: the thread
 * is sent to a `syscall` instruction in its vDSO for some microseconds, and back. The process is
 * harmed only if the caller is killed during that time.
 *
 * Each call ends with a trap, for which the kernel resets an ignored SIGTRAP. inject_end() makes
 * the process ignore it again.
 *
 * The kernel keeps all signals and the stopped state meanwhile: the tracer neither takes nor makes
 * up any. criu follows the same rule (ckpt/preload/dump/interference.h). The tracer blocks all
 * signals, so they stay pending. Three get through nonetheless:
 *
 * - SIGSTOP cannot be blocked, and the tracer passes it on at once. The process is then stopped,
 *   although the tracer can go on running its threads. They stop when it detaches.
 * - SIGCONT ends that state when it is sent. Both changes only add a stop to the thread's run.
 * - SIGTRAP must not be blocked, or the tracer's own traps would reset its handler. The tracer
 *   holds one that a process has sent, and sends it again when the thread has stopped running.
 *
 * A thread may be stopped between a fault or breakpoint of its own and the handler. The kernel
 * would deliver that signal in place of the tracer's trap, even if it is blocked. So the tracer
 * first lets the thread take it, as far as the handler's first instruction.
 */
#ifndef MOSIX_CKPT_PROCESS_INJECT_H
#define MOSIX_CKPT_PROCESS_INJECT_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#define SYSCALL_INSN_LEN 2 /* bytes of the `syscall` instruction, 0f 05 */

#define SIGNAL_BIT(signal) (UINT64_C(1) << ((signal) - 1))

#define I386_CLOSE 6
#define INJECT_SWAP_MAX 3712

/* At both ends of a vDSO, so many bytes can take the code that turns a process into a deputy. */
#define VDSO_MARGIN 128

/* True if the frozen main thread may stand in such code, which criu would not restore. */
bool inject_is_in_vdso_margin(pid_t pid);

/* An instruction in a process's vDSO that makes a system call. */
struct call_site {
	uint64_t address;  /* 0 if there is none */
	bool is_32bit;     /* its calls have the numbers of i386 */
	bool ignores_trap; /* the process is to ignore SIGTRAP after each injection */
};

struct injection {
	pid_t tid;
	struct call_site site;
	uint64_t saved_sigmask;   /* the thread's own signal mask */
	uint64_t rseq_cs_address; /* of the thread's rseq_cs field (rseq(2)), or 0 */
	uint64_t saved_rseq_cs;   /* the value of that field */
	uint64_t stack_pointer;
	siginfo_t held_trap;     /* a SIGTRAP from outside, if si_signo is set */
	uint64_t saved_regs[27]; /* struct user_regs_struct */
};

/*
 * Saves the state of thread @tid of process @pid. The caller must have stopped the thread as its
 * tracer, with the ptrace(2) @options. Returns 0 or a negative errno: -ENOTSUP if it is not a
 * 64-bit thread, or uses syscall user dispatch.
 */
int inject_begin(struct injection *in, pid_t pid, pid_t tid, unsigned long options);
/* Together, these do the same. One search serves all injections while the process is stopped. */
struct call_site inject_find_site(pid_t pid);
int inject_begin_64(struct injection *in, struct call_site site, pid_t tid, unsigned long options);
/* This takes 32-bit threads too. */
int inject_begin_at(struct injection *in, struct call_site site, pid_t tid, unsigned long options);
/* Makes the thread run system call @nr; further arguments are 0. Returns its value or -errno. */
long inject_call(struct injection *in, long nr, long a, long b, long c, long d);
/*
 * Takes the descriptor @number that an injected call has returned: copies it, and makes process
 * @pid close its own. Returns the copy, or a negative errno from the call or these steps.
 */
int inject_take_fd(struct injection *in, pid_t pid, long number);
/*
 * Exchanges up to INJECT_SWAP_MAX bytes of @buf with the memory of process @pid, to give a call its
 * arguments and to undo that. Returns 0, or -EFAULT with nothing changed.
 */
int inject_swap(pid_t pid, uint64_t address, void *buf, size_t len);
/* Returns an address on a stack of the process at which inject_swap() can put @len bytes, or 0. */
uint64_t inject_find_room(const struct injection *in, pid_t pid, size_t len);
/*
 * Restores the thread's saved state, and kills a process that would run on without it. Returns 0 or
 * a negative errno.
 */
int inject_end(struct injection *in);

/* True if @stop, as from thread_wait(), is for a SIGTRAP that was sent. Holds it in @held then. */
static inline bool outside_trap_hold(pid_t tid, int stop, siginfo_t *held)
{
	siginfo_t si;

	if (stop != SIGTRAP || ptrace(PTRACE_GETSIGINFO, tid, 0L, &si) < 0 || si.si_code > 0)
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

struct user_regs_struct;

/*
 * Get and set the registers of a stopped thread. Getting them returns -ENOTSUP unless it is a
 * 64-bit thread: others use different call numbers and registers.
 */
int thread_get_regs(pid_t tid, struct user_regs_struct *r);
int thread_set_regs(pid_t tid, const struct user_regs_struct *r);
/* True if the stopped thread uses syscall user dispatch. It would skip an injected call. */
bool thread_dispatches_calls(pid_t tid);

#endif
