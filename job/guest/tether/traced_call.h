/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stops a thread that waits in a held call, and lets it make another call first. Only
 * mosix-numbers (stat_calls.h) may use this: it blocks SIGCHLD, and is stopped if it is spent.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_TRACED_CALL_H
#define MOSIX_JOB_GUEST_TETHER_TRACED_CALL_H

#include <sys/user.h>

#include "ckpt/process/shims.h"

struct traced_call {
	int listener;
	uint64_t id;                  /* of the held call */
	struct shims shims;           /* of its thread */
	bool is_spent;                /* we still trace a thread that does not stop */
	struct user_regs_struct regs; /* in its call, once it is stopped */
};

/* Answers the held call. Returns false if it was not waiting any more. */
bool traced_call_end_wait(const struct traced_call *c, int result, uint32_t flags);
bool traced_call_is_waiting(const struct traced_call *c);
/* True if it waits, and neither a signal nor a stop is due. */
bool traced_call_is_undisturbed(const struct traced_call *c);
/* Makes a waiting call start again if one is due. Otherwise TETHER_RESTART would be its result. */
void traced_call_restart(const struct traced_call *c);
/* True if a process of the job traces the thread. */
bool traced_call_has_inner_tracer(const struct traced_call *c);
/*
 * Stops the thread at the end of its call, which is to start again. Returns 0, -EAGAIN if the call
 * needs another try, or -EPERM if another tracer keeps it. @init is the job's process 1.
 */
int traced_call_stop(struct traced_call *c, pid_t init);
void traced_call_release(struct traced_call *c);

/*
 * These need shims_find() and a stopped thread. The first makes it map private memory, and returns
 * the result; after -EAGAIN the thread is released.
 */
long traced_call_mmap(struct traced_call *c, uint64_t address, size_t size, int protection);
/* This releases the thread into an execve(). If that fails, the held call comes again. */
void traced_call_execve(struct traced_call *c, uint64_t path, uint64_t argv, uint64_t envp);

#endif
