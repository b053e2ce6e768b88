/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a thread of another process run system calls, for things that a process can only do for
 * itself. The guest and the worker use this on the job's processes. No code is modified: the thread
 * is sent to a `syscall` instruction in its vDSO for some microseconds, and back. The process is
 * harmed only if the caller is killed during that time.
 */
#ifndef MOSIX_CKPT_PROCESS_INJECT_H
#define MOSIX_CKPT_PROCESS_INJECT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define SYSCALL_INSN 2 /* bytes of the `syscall` instruction, 0f 05 */

struct injection {
	pid_t tid;
	uint64_t place;    /* address of the `syscall` instruction */
	uint64_t mask;     /* the saved signal mask */
	uint64_t rseq;     /* address of rseq_cs, or 0 */
	uint64_t cs;       /* the saved value of rseq_cs */
	uint64_t stack;    /* the thread's stack pointer */
	bool stop;         /* a SIGSTOP arrived, which inject_end() sends again */
	uint64_t regs[27]; /* struct user_regs_struct */
};

/*
 * Saves the state of thread @tid of process @pid. The caller must have stopped the thread as its
 * tracer, with the ptrace(2) @options. Returns 0 or a negative errno: -ENOTSUP if it is not a
 * 64-bit thread.
 */
int inject_begin(struct injection *in, pid_t pid, pid_t tid, unsigned long options);
#define INJECT_POINTERS 8

/*
 * Gets the addresses that the thread's current system call may access: the top of its stack, and
 * the call's arguments, which need not be pointers. Returns 0 or a negative errno.
 */
int inject_pointers(pid_t tid, uint64_t ret[INJECT_POINTERS]);
/* Makes the thread enter system call @nr. Returns the call's value, or a negative errno. */
long inject_call(struct injection *in, long nr, long a, long b, long c, long d);
/*
 * Takes the descriptor @number that an injected call has returned: copies it, and makes process
 * @pid close its own. Returns the copy, or a negative errno from the call or from copying.
 */
int inject_take_fd(struct injection *in, pid_t pid, long number);
/* Restores the thread's saved state. Returns 0 or a negative errno. */
int inject_end(const struct injection *in);

#endif
