/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and joins the thread of a task; see disk_task.h. */
#include "daemon/base/storage/disk_task.h"

#include <errno.h>
#include <signal.h>
#include <sys/param.h>
#include <time.h>

#include "common/clock.h"

#define PATIENCE_MS 3000

/* The time that the loop may still wait for all tasks together, and when that was reckoned. */
static int64_t patience_ms = PATIENCE_MS, reckoned_ms;

static void *run_thread(void *arg)
{
	struct disk_task *t = arg;

	t->result = t->work(t->arg);
	if (t->loop)
		ev_async_send(t->loop, &t->ended);
	return NULL;
}

static void on_ended(struct ev_loop *loop, struct ev_async *w, int revents)
{
	struct disk_task *t = w->data;

	t->done(t->arg, disk_task_wait(t));
}

void disk_task_start(struct disk_task *t)
{
	sigset_t all, before;
	int r;

	ev_async_init(&t->ended, on_ended);
	t->ended.data = t;
	if (t->loop)
		ev_async_start(t->loop, &t->ended);
	t->deadline_ms = clock_ms() + PATIENCE_MS;
	/* The thread blocks all signals, because the loop handles them. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	r = -pthread_create(&t->thread, NULL, run_thread, t);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	t->state = r < 0 ? DISK_TASK_FAILED : DISK_TASK_WORKING;
	if (r < 0)
		t->result = r;
	if (r < 0 && t->loop)
		ev_async_send(t->loop, &t->ended);
}

int disk_task_wait(struct disk_task *t)
{
	if (t->state == DISK_TASK_WORKING)
		pthread_join(t->thread, NULL);
	t->state = DISK_TASK_IDLE;
	if (t->loop)
		ev_async_stop(t->loop, &t->ended);
	return t->result;
}

static bool join_in_time(const struct disk_task *t)
{
	const int64_t now = clock_ms();
	int64_t end_ms;
	int r;

	patience_ms = MIN(patience_ms + now - reckoned_ms, PATIENCE_MS);
	end_ms = clock_read_nsec(CLOCK_REALTIME) / 1000000 +
		 MAX(MIN(patience_ms, t->deadline_ms - now), 0);
	/* ThreadSanitizer does not know pthread_clockjoin_np(). */
	r = pthread_timedjoin_np(t->thread, NULL,
				 &(struct timespec){end_ms / 1000, end_ms % 1000 * 1000000});
	reckoned_ms = clock_ms();
	patience_ms = MAX(patience_ms - (reckoned_ms - now), 0);
	return r == 0;
}

int disk_task_await(struct disk_task *t)
{
	if (t->state == DISK_TASK_WORKING && !join_in_time(t))
		return -ETIMEDOUT;
	t->state = DISK_TASK_IDLE;
	return disk_task_wait(t);
}

bool disk_task_is_idle(struct disk_task *t)
{
	if (t->state == DISK_TASK_WORKING && pthread_tryjoin_np(t->thread, NULL) != 0)
		return false;
	t->state = DISK_TASK_IDLE;
	return true;
}

int disk_task_call(struct disk_task *t)
{
	if (!disk_task_is_idle(t))
		return -ETIMEDOUT;
	disk_task_start(t);
	return disk_task_await(t);
}
