/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does work that waits for a disk in a thread, because the daemon's loop must never block. Each
 * task has a thread of its own while it works, so that a slow one delays no other.
 */
#ifndef MOSIX_DAEMON_BASE_STORAGE_DISK_TASK_H
#define MOSIX_DAEMON_BASE_STORAGE_DISK_TASK_H

#include <ev.h>
#include <pthread.h>
#include <stdint.h>

struct disk_task {
	struct ev_loop *loop;           /* NULL: there is no done(); see disk_task_await() */
	int (*work)(void *arg);         /* runs in the thread; returns 0 or a negative errno */
	void (*done)(void *arg, int r); /* follows in the loop, also if no thread could start */
	void *arg;

	/* disk_task.c owns the rest. */
	enum { DISK_TASK_IDLE, DISK_TASK_WORKING, DISK_TASK_FAILED } state;
	int result;
	pthread_t thread;
	int64_t deadline_ms;
	struct ev_async ended;
};

/* The task must be idle. Until done() is called, the data of work() belongs to the thread. */
void disk_task_start(struct disk_task *t);
/* Blocks until the task is idle, and returns its last result instead of calling done(). */
int disk_task_wait(struct disk_task *t);

/*
 * The last resort of a caller in the loop that cannot go on without the result of a short task.
 * Like disk_task_wait(), but returns -ETIMEDOUT once the task has worked for three seconds. All
 * waits share those seconds, and the loop earns them back only while it does not wait. So no
 * number of slow tasks stops the loop for as long as a peer would mind.
 */
int disk_task_await(struct disk_task *t);
/* For a task without a loop. Returns false while it works. Keeps its result for await. */
bool disk_task_is_idle(struct disk_task *t);
/* Starts such a task and awaits it. Returns -ETIMEDOUT at once if its last run still hangs. */
int disk_task_call(struct disk_task *t);

#endif
