/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Has a thread of another process make system calls, for what a process can only do for itself.
 * Nothing of its code is changed: the thread is sent to a `syscall` instruction of the kernel's own
 * page in the process, for some microseconds, and back. Only who kills this process just then hurts
 * the other one.
 */
#ifndef MOSIX_CKPT_PROCESS_INJECT_H
#define MOSIX_CKPT_PROCESS_INJECT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct injection {
	pid_t tid;
	uint64_t place;    /* of the instruction */
	uint64_t mask;     /* of signals, before */
	uint64_t rseq;     /* address of rseq_cs, or 0 … */
	uint64_t cs;       /* … and what stands there */
	uint64_t stack;    /* its stack pointer */
	bool stop;         /* a SIGSTOP came meanwhile, which inject_end() sends again */
	uint64_t regs[27]; /* struct user_regs_struct */
};

/* @tid is a thread of @pid that stands still for its tracer, us, with these @options of ptrace(2).
 * 0 or negative: -ENOTSUP if it is no 64-bit thread. */
int inject_begin(struct injection *in, pid_t pid, pid_t tid, unsigned long options);
#define INJECT_POINTERS 8

/* Addresses that the thread's call may use: below its stack, and its arguments, which may be
 * anything. 0 or negative. */
int inject_pointers(pid_t tid, uint64_t ret[INJECT_POINTERS]);
/* Makes the thread enter system call @nr. Returns the call's value, or a negative errno. */
long inject_call(struct injection *in, long nr, long a, long b, long c, long d);
/* Takes the descriptor that a call of process @pid has returned: ours is a copy, and the process
 * closes its own. Returns ours; negative: the call's error, or why there is no copy. */
int inject_take_fd(struct injection *in, pid_t pid, long number);
/* Sets everything back. 0 or negative. */
int inject_end(const struct injection *in);

#endif
