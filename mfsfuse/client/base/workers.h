/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pools of threads for work that may block. Each user has one, so that nobody holds up another. */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_WORKERS_H
#define MOSIX_MFSFUSE_CLIENT_BASE_WORKERS_H

#include <sys/types.h>

struct task {
	struct task *prev, *next;
	void (*run)(struct task *t);
};

/* Starts as zeros. Threads start on demand and exit after being idle for a while. */
struct workers {
	struct thread_pool *pools; /* protected by a lock of workers.c */
};

/*
 * Queues the task for the at most @threads_max threads of @uid. Returns a negative errno if a
 * thread was due but could not be started; the task then waits for the next one.
 */
int workers_add(struct workers *all, uid_t uid, struct task *t, unsigned int threads_max);

#endif
