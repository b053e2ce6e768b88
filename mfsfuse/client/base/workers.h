/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A pool of threads for work that may block. */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_WORKERS_H
#define MOSIX_MFSFUSE_CLIENT_BASE_WORKERS_H

#include <pthread.h>

struct task {
	struct task *prev, *next;
	void (*run)(struct task *t);
};

/* A thread pool. Threads start on demand and exit after being idle for a while. */
struct workers {
	pthread_mutex_t lock; /* protects the rest */
	pthread_cond_t cond;
	struct task *tasks;
	unsigned int waiting; /* tasks that no thread has taken */
	unsigned int threads, idle;
};

void workers_init(struct workers *w);
/* Queues the task. Returns a negative errno if a thread was due but could not be started. */
int workers_add(struct workers *w, struct task *t, unsigned int threads_max);

#endif
