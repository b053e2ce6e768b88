/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts, feeds and ends the threads of a pool; see workers.h. */
#include "mfsfuse/client/base/workers.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/wire/start_thread.h"

#define IDLE_SECONDS 10

/* These are never freed, because their threads end in their own time. */
struct thread_pool {
	uid_t uid;
	struct thread_pool *next;
	pthread_mutex_t lock; /* protects the rest */
	pthread_cond_t cond;
	struct task *tasks;
	unsigned int waiting; /* tasks that no thread has taken */
	unsigned int threads, idle;
};

/* Waits for a task. Returns NULL after IDLE_SECONDS without one. */
static struct task *take_task(struct thread_pool *w)
{
	const struct timespec end = clock_deadline(IDLE_SECONDS * 1000);
	struct task *t;
	int r = 0;

	w->idle++;
	while (!w->tasks && r != ETIMEDOUT)
		r = pthread_cond_clockwait(&w->cond, &w->lock, CLOCK_MONOTONIC, &end);
	w->idle--;
	t = w->tasks;
	if (t) {
		DL_DELETE(w->tasks, t);
		w->waiting--;
	}
	return t;
}

static void *worker_thread(void *arg)
{
	struct thread_pool *w = arg;
	struct task *t;

	pthread_mutex_lock(&w->lock);
	while ((t = take_task(w))) {
		pthread_mutex_unlock(&w->lock);
		t->run(t);
		pthread_mutex_lock(&w->lock);
	}
	w->threads--;
	pthread_mutex_unlock(&w->lock);
	return NULL;
}

static struct thread_pool *get_pool(struct workers *all, uid_t uid)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* takes no other */
	static struct thread_pool last_resort = {.lock = PTHREAD_MUTEX_INITIALIZER,
						 .cond = PTHREAD_COND_INITIALIZER};
	struct thread_pool *w;

	LOCK_SCOPE(&lock);
	LL_SEARCH_SCALAR(all->pools, w, uid, uid);
	if (!w && (w = calloc(1, sizeof(*w)))) {
		w->uid = uid;
		pthread_mutex_init(&w->lock, NULL);
		pthread_cond_init(&w->cond, NULL);
		LL_PREPEND(all->pools, w);
	}
	return w ? w : &last_resort;
}

int workers_add(struct workers *all, uid_t uid, struct task *t, unsigned int threads_max)
{
	struct thread_pool *w = get_pool(all, uid);
	int r = 0;

	LOCK_SCOPE(&w->lock);
	DL_APPEND(w->tasks, t);
	w->waiting++;
	if (w->waiting > w->idle && w->threads < threads_max) {
		r = thread_start(worker_thread, w, 0);
		w->threads += r == 0;
	}
	pthread_cond_signal(&w->cond);
	return r;
}
