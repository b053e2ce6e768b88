/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the kernel's unanswered requests and our unfinished notifications (open_requests.h). */
#include "mfsfuse/client/open_requests.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>
#include <linux/fuse.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/saved_state.h"

#define READERS_MAX 64 /* more than libfuse starts */
/*
 * An open request may wait for one that is not read yet, as a lock does for the write-back of
 * pages. So a pause is short.
 */
#define PAUSE_MS 200

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects all state of this file */
static pthread_cond_t resumed = PTHREAD_COND_INITIALIZER;
static bool paused;                /* no thread may begin to read */
static pid_t readers[READERS_MAX]; /* the threads in read(2); 0: a free slot */
/* Requests and notifications. execve() would wait for ever for a notification that is blocked. */
static unsigned int open_count;
/* The open requests that the successor can start again. */
static struct lock_wait lock_waits[STATE_LOCK_WAITS_MAX];
static unsigned int lock_wait_count;

/* ------------------------------------------------------------------ counting */

static struct lock_wait *find_lock_wait(uint64_t unique)
{
	for (unsigned int i = 0; i < lock_wait_count; i++)
		if (lock_waits[i].unique == unique)
			return &lock_waits[i];
	return NULL;
}

static void drop_lock_wait(uint64_t unique)
{
	struct lock_wait *w = find_lock_wait(unique);

	if (w)
		*w = lock_waits[--lock_wait_count];
}

static void count_request(uint64_t tag, const void *request, size_t len)
{
	const struct fuse_in_header *h = request;
	const struct fuse_interrupt_in *interrupt = (const void *)(h + 1);

	/* The kernel reports a signal only once, so this process must end that wait. */
	if (h->opcode == FUSE_INTERRUPT)
		drop_lock_wait(interrupt->unique | tag);
	if (h->opcode == FUSE_INTERRUPT || h->opcode == FUSE_FORGET ||
	    h->opcode == FUSE_BATCH_FORGET)
		return;
	open_count++;
	if (h->opcode == FUSE_SETLKW && len <= sizeof(lock_waits->request) &&
	    lock_wait_count < STATE_LOCK_WAITS_MAX) {
		struct lock_wait *w = &lock_waits[lock_wait_count++];

		w->unique = h->unique | tag;
		memcpy(w->request, request, len);
	}
}

void open_requests_inherit(uint64_t tag, const void *request, size_t len)
{
	LOCK_SCOPE(&lock);
	count_request(tag, request, len);
}

/* libfuse cancels its threads at the end, which must not happen while one holds the lock. */
static pid_t *begin_reading(void)
{
	static _Thread_local pid_t tid;
	pid_t *slot = readers;
	int cancel;

	if (!tid)
		tid = gettid();
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel);
	pthread_mutex_lock(&lock);
	while (paused)
		pthread_cond_wait(&resumed, &lock);
	while (*slot)
		slot++;
	*slot = tid;
	pthread_mutex_unlock(&lock);
	pthread_setcancelstate(cancel, NULL);
	return slot;
}

ssize_t open_requests_read(int fd, uint64_t tag, void *buf, size_t len)
{
	pid_t *slot = begin_reading();
	const ssize_t n = read(fd, buf, len);
	const int error = errno;

	pthread_mutex_lock(&lock);
	*slot = 0;
	if (n >= (ssize_t)sizeof(struct fuse_in_header))
		count_request(tag, buf, (size_t)n);
	pthread_mutex_unlock(&lock);
	errno = error;
	return n;
}

ssize_t open_requests_write(int fd, uint64_t tag, const struct iovec *v, int count)
{
	const struct fuse_out_header *h = v[0].iov_base;
	ssize_t n;
	int error;

	/* An odd number belongs to an interrupt, which is not counted. A notification has none. */
	pthread_mutex_lock(&lock);
	if (h->unique & 1 || !h->unique)
		open_count++;
	else
		drop_lock_wait(h->unique | tag);
	pthread_mutex_unlock(&lock);
	n = writev(fd, v, count);
	error = errno;
	pthread_mutex_lock(&lock);
	open_count--;
	pthread_mutex_unlock(&lock);
	errno = error;
	return n;
}

/* ------------------------------------------------------------------ freezing */

static void on_wake_signal(int sig)
{
}

/* Interrupts the threads in read(2), which libfuse then repeats. Returns their number. */
static unsigned int wake_readers(void)
{
	unsigned int count = 0;

	for (unsigned int i = 0; i < READERS_MAX; i++) {
		if (!readers[i])
			continue;
		(void)tgkill(getpid(), readers[i], SIGUSR1);
		count++;
	}
	return count;
}

void open_requests_thaw(void)
{
	state_head()->drained = false;
	paused = false;
	pthread_cond_broadcast(&resumed);
	pthread_mutex_unlock(&lock);
}

/* Returns true with the lock held. */
static bool drain(void)
{
	const int64_t end = clock_ms() + PAUSE_MS;

	pthread_mutex_lock(&lock);
	paused = true;
	while (wake_readers() || open_count != lock_wait_count) {
		if (clock_ms() >= end) {
			open_requests_thaw();
			return false;
		}
		pthread_mutex_unlock(&lock);
		usleep(1000);
		pthread_mutex_lock(&lock);
	}
	return true;
}

bool open_requests_pause(void)
{
	const struct sigaction wake = {.sa_handler = on_wake_signal};

	sigaction(SIGUSR1, &wake, NULL);
	if (!drain())
		return false;
	pthread_mutex_unlock(&lock);
	return true;
}

bool open_requests_freeze(void)
{
	struct state_head *head = state_head();

	if (!drain())
		return false;
	memcpy(head->lock_waits, lock_waits, sizeof(lock_waits));
	head->lock_wait_count = lock_wait_count;
	head->drained = true;
	return true;
}
