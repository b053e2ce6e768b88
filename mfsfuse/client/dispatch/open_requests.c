/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the kernel's unanswered requests and our unfinished notifications (open_requests.h). */
#include "mfsfuse/client/dispatch/open_requests.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>
#include <linux/fuse.h>

#include "common/clock.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/dispatch/output_barrier.h"

#define READERS_MAX 64 /* more than libfuse starts */
/*
 * An open request may wait for one that is not read yet, as a lock does for the write-back of
 * pages. So a pause is short.
 */
#define PAUSE_MS 200
#define NAP_US 20

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects all state of this file */
static pthread_cond_t resumed = PTHREAD_COND_INITIALIZER;
static bool paused;                /* no thread may begin to read */
static pid_t readers[READERS_MAX]; /* the threads in read(2); 0: a free slot */
static pthread_cond_t turn_ended = PTHREAD_COND_INITIALIZER;
static atomic_bool keeps_order;       /* cleared without the lock */
static unsigned int ordinary_readers; /* the threads in read(2) at the ordinary mount */
static pid_t turn_reader;             /* the one of them that has its turn, or 0 */
static uint64_t turn_count;
static atomic_int ordinary_fd = -1;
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
static pid_t *begin_reading(bool is_ordinary)
{
	static thread_local pid_t tid;
	pid_t *slot = readers;
	int cancel;

	if (!tid)
		tid = gettid();
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel);
	pthread_mutex_lock(&lock);
	while (paused || (is_ordinary && keeps_order && ordinary_readers))
		pthread_cond_wait(paused ? &resumed : &turn_ended, &lock);
	ordinary_readers += is_ordinary;
	if (is_ordinary && keeps_order)
		turn_reader = tid;
	else if (is_ordinary) /* those that wait for a turn need none any more */
		pthread_cond_broadcast(&turn_ended);
	while (*slot)
		slot++;
	*slot = tid;
	pthread_mutex_unlock(&lock);
	pthread_setcancelstate(cancel, NULL);
	return slot;
}

ssize_t open_requests_read(int fd, uint64_t tag, void *buf, size_t len)
{
	const bool is_ordinary = !tag;
	uint64_t mark = 0;
	pid_t *slot;
	ssize_t n;
	int error;

	if (is_ordinary)
		ordinary_fd = fd;
	slot = begin_reading(is_ordinary);
	n = read(fd, buf, len);
	error = errno;
	pthread_mutex_lock(&lock);
	if (n >= (ssize_t)sizeof(struct fuse_in_header)) {
		count_request(tag, buf, (size_t)n);
		if (*slot == turn_reader)
			mark = closes_note_request(buf, (size_t)n);
	}
	if (*slot == turn_reader) {
		turn_reader = 0;
		turn_count++;
	}
	*slot = 0;
	if (is_ordinary && --ordinary_readers == 0)
		pthread_cond_signal(&turn_ended);
	pthread_mutex_unlock(&lock);
	if (is_ordinary && n >= (ssize_t)sizeof(struct fuse_in_header) &&
	    (output_barrier_put_aside(buf, (size_t)n, mark) ||
	     closes_put_aside(buf, (size_t)n, mark))) {
		errno = EINTR; /* libfuse then reads the next one */
		return -1;
	}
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

/* ------------------------------------------------------------------ waking */

static void on_wake_signal(int sig)
{
}

/* Interrupts a thread in read(2), which libfuse then repeats. */
static void wake_reader(pid_t tid)
{
	const struct sigaction wake = {.sa_handler = on_wake_signal};

	sigaction(SIGUSR1, &wake, NULL);
	(void)tgkill(getpid(), tid, SIGUSR1);
}

/* Returns their number. */
static unsigned int wake_readers(void)
{
	unsigned int count = 0;

	for (unsigned int i = 0; i < READERS_MAX; i++) {
		if (!readers[i])
			continue;
		wake_reader(readers[i]);
		count++;
	}
	return count;
}

/* Lets other threads have the lock for a moment. */
static void nap(useconds_t usec)
{
	pthread_mutex_unlock(&lock);
	usleep(usec);
	pthread_mutex_lock(&lock);
}

/* ------------------------------------------------------------------ taking turns */

void open_requests_keep_order(void)
{
	LOCK_SCOPE(&lock);
	keeps_order = true;
	while (keeps_order && ordinary_readers > (turn_reader != 0)) {
		(void)wake_readers();
		nap(NAP_US);
	}
}

void open_requests_forget_order(void)
{
	keeps_order = false;
}

void open_requests_catch_up(int timeout_ms)
{
	const int64_t end_ms = clock_ms() + timeout_ms;
	uint64_t count;

	if (!keeps_order)
		return;
	while (fd_poll(ordinary_fd, POLLIN, 0) == POLLIN && clock_ms() < end_ms)
		usleep(NAP_US);
	/* The reader may have taken the last request, but not have returned yet. */
	LOCK_SCOPE(&lock);
	for (count = turn_count; turn_reader && count == turn_count; nap(NAP_US))
		wake_reader(turn_reader);
}

/* ------------------------------------------------------------------ freezing */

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
		nap(1000);
	}
	return true;
}

bool open_requests_pause(void)
{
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
