/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps idle guest processes ready (guest_pool.h). One is enough for jobs that are started by hand.
 * During a burst of starts, as from a parallel make, the pool grows to as many as the CPUs can
 * start at a time. Idle guests are replaced when the mount table changes, because each has the
 * mounts from the time of its start.
 */
#include "daemon/copies/guest_pool.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/spawn.h"
#include "daemon/copies/mount_news.h"
#include "proto/messages.h"

#define GUEST_PROGRAM LIBEXECDIR "/mosix-guest"
/* Delay the refill, so that the job that took the last process gets the CPUs first. */
#define REFILL_SECONDS 0.02
/* Further processes start one by one, for the same reason; a large node need not wait as long. */
#define NEXT_SECONDS 0.005
#define NEXT_CPUS 16
/* Back off after a process has died by itself or failed to start: the next may too. */
#define RETRY_SECONDS 1.0
/* Starts less than BURST_SECONDS apart form a burst. It ends CALM_SECONDS after the last start. */
#define BURST_SECONDS 0.5
#define CALM_SECONDS 3.0
#define BURST_MAX 66
/* Nobody says that the last job has come, so a stock ends this long after its last start. */
#define STOCK_SECONDS TEST_NUMBER("daemon/stock-seconds", 10)
#define STOCKS_MAX 16

/* The idle guests of one sort: plain ones, or those that have built the same container. */
struct stock {
	struct guest_pool *pool;
	uint8_t *order; /* a packed GuestPrepare; NULL in the plain stock and in unused ones */
	size_t order_len;
	unsigned int target_count; /* number of processes to keep ready; 0 in an unused stock */
	ev_tstamp last_take;
	struct ev_timer shrink_timer;
};

struct pool_slot {
	struct guest_pool *pool;
	const struct stock *stock;
	struct process process;
	int fd; /* our end of its connection; -1 if the slot is empty or dismissed */
	struct ev_io died;
};

struct guest_pool {
	struct mosixd *d;
	struct pool_slot *slots;
	unsigned int count;       /* number of slots: @burst_count, plus one for each stock */
	unsigned int burst_count; /* the most that one stock holds: 2 per CPU, plus 2 */
	struct stock stocks[1 + STOCKS_MAX]; /* the plain one first */
	ev_tstamp next_seconds;
	bool failing; /* the last refill failed, which has been logged */
	struct ev_timer refill_timer;
	int mountinfo_fd; /* /proc/self/mountinfo */
	int changes_fd;   /* epoll on it: the file is always readable, so only edges count */
	struct ev_io changes;
};

static int spawn_guest(struct mosixd *d, struct process *ret, int *ret_fd)
{
	static const char *const argv[] = {GUEST_PROGRAM, NULL};
	const int fd = spawn_connected(d, ret, (struct spawn){.argv = argv});

	if (fd < 0)
		return fd;
	*ret_fd = fd;
	return 0;
}

/* Schedules a refill in @seconds, unless one is due sooner. */
static void refill_later(struct guest_pool *s, ev_tstamp seconds)
{
	if (ev_is_active(&s->refill_timer) &&
	    ev_timer_remaining(s->d->loop, &s->refill_timer) <= seconds)
		return;
	timer_restart(s->d->loop, &s->refill_timer, seconds, 0.0);
}

static bool is_ready(const struct pool_slot *t, const struct stock *k)
{
	return t->fd >= 0 && t->stock == k;
}

static unsigned int count_ready(const struct stock *k)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < k->pool->count; i++)
		n += is_ready(&k->pool->slots[i], k);
	return n;
}

static struct pool_slot *find_ready(const struct stock *k)
{
	for (unsigned int i = 0; i < k->pool->count; i++)
		if (is_ready(&k->pool->slots[i], k))
			return &k->pool->slots[i];
	return NULL;
}

/* Returns the stock with the fewest guests among those that lack some, or NULL. */
static struct stock *find_neediest(struct guest_pool *s)
{
	struct stock *neediest = NULL;
	unsigned int fewest = BURST_MAX;

	for (struct stock *k = s->stocks; k <= &s->stocks[STOCKS_MAX]; k++) {
		const unsigned int n = count_ready(k);

		if (n < k->target_count && n < fewest) {
			neediest = k;
			fewest = n;
		}
	}
	return neediest;
}

static struct pool_slot *find_empty_slot(struct guest_pool *s)
{
	for (unsigned int i = 0; i < s->count; i++)
		if (s->slots[i].process.pidfd < 0)
			return &s->slots[i];
	return NULL;
}

/* A guest exits when its connection closes, unless it waits for the files of a job's home. */
static void dismiss(struct pool_slot *t)
{
	if (t->fd >= 0 && t->stock->order)
		process_kill(&t->process);
	t->fd = fd_close(t->fd);
}

/* Dismisses all but @keep idle guests. */
static void dismiss_idle(const struct stock *k, unsigned int keep)
{
	const struct guest_pool *s = k->pool;

	for (unsigned int i = 0; i < s->count; i++) {
		if (!is_ready(&s->slots[i], k))
			continue;
		if (keep)
			keep--;
		else
			dismiss(&s->slots[i]);
	}
}

static void dismiss_all(struct guest_pool *s)
{
	for (unsigned int i = 0; i < s->count; i++)
		dismiss(&s->slots[i]);
}

static void close_stock(struct stock *k)
{
	ev_timer_stop(k->pool->d->loop, &k->shrink_timer);
	dismiss_idle(k, 0);
	free(steal_ptr(k->order));
	k->target_count = 0;
	k->last_take = 0;
}

/*
 * A change of the mount table makes the idle guests useless. They must go at once, because a ready
 * container would keep an unmounted file system in use.
 */
static void follow_mounts(struct guest_pool *s)
{
	struct epoll_event edge;

	if (epoll_wait(s->changes_fd, &edge, 1, 0) == 0)
		return;
	mount_news_note_change(s->d);
	dismiss_all(s);
	for (struct stock *k = &s->stocks[1]; k <= &s->stocks[STOCKS_MAX]; k++)
		close_stock(k);
}

static void on_mount_change(struct ev_loop *loop, struct ev_io *w, int revents)
{
	follow_mounts(w->data);
}

static void on_idle_guest_died(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct pool_slot *t = w->data;

	ev_io_stop(loop, w);
	if (t->fd >= 0)
		log_warn("The spare guest process %d has ended", (int)t->process.pid);
	refill_later(t->pool, t->fd >= 0 ? RETRY_SECONDS : REFILL_SECONDS);
	process_reap(&t->process);
	process_close(&t->process);
	t->fd = fd_close(t->fd);
}

/* The new connection has room for the whole order, so this does not wait. */
static int send_order(int fd, const struct stock *k)
{
	_cleanup_(chan_freep) struct chan *c = NULL;
	const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	struct stream *stream;
	int r = copy < 0 ? -errno : stream_new_plain(&stream, copy);

	if (r == 0)
		r = chan_new(&c, stream, CHAN_FRAME_MAX, CHAN_FRAME_MAX);
	if (r == 0)
		r = chan_send(c, MOSIX__MSG_TYPE__MSG_GUEST_PREPARE, k->order, k->order_len, -1);
	return r < 0 ? r : chan_flush(c, 0);
}

static int fill_slot(struct pool_slot *t, struct stock *k)
{
	const int r = spawn_guest(t->pool->d, &t->process, &t->fd);

	if (r < 0)
		return r;
	t->stock = k;
	reader_start(t->pool->d->loop, &t->died, on_idle_guest_died, t, t->process.pidfd);
	if (k->order && send_order(t->fd, k) < 0)
		close_stock(k);
	return 0;
}

static void on_refill(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct guest_pool *s = w->data;
	struct pool_slot *t = find_empty_slot(s);
	struct stock *k = find_neediest(s);
	int r;

	if (!t || !k)
		return;
	r = fill_slot(t, k);
	if (r < 0 && !s->failing)
		log_warn("Cannot start a spare guest process: %s", strerror(-r));
	s->failing = r < 0;
	refill_later(s, s->failing ? RETRY_SECONDS : s->next_seconds);
}

static void on_calm(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct stock *k = w->data;
	const ev_tstamp remaining = k->last_take + STOCK_SECONDS - ev_now(loop);

	k->target_count = 1;
	dismiss_idle(k, 1);
	if (k->order && remaining > 0)
		timer_restart(loop, w, remaining, 0.0);
	else if (k->order)
		close_stock(k);
}

/* Doubles the stock with each start of a burst, so that later starts find a process ready. */
static void note_start(struct stock *k)
{
	const struct guest_pool *s = k->pool;
	const ev_tstamp now = ev_now(s->d->loop);

	if (now - k->last_take < BURST_SECONDS)
		k->target_count = MIN(k->target_count * 2, s->burst_count);
	k->last_take = now;
	if (k->target_count > 1 || k->order)
		timer_restart(s->d->loop, &k->shrink_timer, CALM_SECONDS, 0.0);
}

/* Returns the stock for @order, which may be new, or the plain one if there is no room for it. */
static struct stock *find_stock(struct guest_pool *s, const Mosix__GuestPrepare *order)
{
	_cleanup_free_ uint8_t *packed = NULL;
	struct stock *unused = NULL;
	size_t len;

	if (!order || msg_pack(&order->base, &packed, &len) < 0 ||
	    len > message_info(MOSIX__MSG_TYPE__MSG_GUEST_PREPARE)->max)
		return s->stocks;
	for (struct stock *k = &s->stocks[1]; k <= &s->stocks[STOCKS_MAX]; k++) {
		if (!k->order)
			unused = k;
		else if (k->order_len == len && memcmp(k->order, packed, len) == 0)
			return k;
	}
	if (!unused)
		return s->stocks;
	unused->order = steal_ptr(packed);
	unused->order_len = len;
	unused->target_count = 1;
	return unused;
}

int guest_pool_take(struct mosixd *d, const Mosix__GuestPrepare *order, struct process *ret,
		    int *ret_fd)
{
	struct guest_pool *s = d->guest_pool;
	struct pool_slot *t;
	struct stock *k;

	follow_mounts(s);
	k = find_stock(s, order);
	note_start(k);
	refill_later(s, REFILL_SECONDS);
	t = find_ready(k);
	if (!t)
		t = find_ready(s->stocks);
	if (!t)
		return spawn_guest(d, ret, ret_fd);
	ev_io_stop(d->loop, &t->died);
	*ret = t->process;
	*ret_fd = steal_fd(&t->fd);
	t->process = (struct process)PROCESS_NULL;
	return 0;
}

void guest_pool_renew(struct mosixd *d)
{
	dismiss_all(d->guest_pool);
}

static int make_slots(struct guest_pool *s)
{
	long cpus = sysconf(_SC_NPROCESSORS_ONLN);

	s->burst_count = cpus < 1 ? 4 : MIN((unsigned int)cpus * 2 + 2, BURST_MAX);
	s->next_seconds = NEXT_SECONDS * NEXT_CPUS / (double)MAX(cpus, NEXT_CPUS);
	s->count = s->burst_count + STOCKS_MAX;
	s->slots = calloc(s->count, sizeof(*s->slots));
	if (!s->slots)
		return -ENOMEM;
	for (unsigned int i = 0; i < s->count; i++) {
		struct pool_slot *t = &s->slots[i];

		t->pool = s;
		t->fd = -1;
		t->process = (struct process)PROCESS_NULL;
	}
	return 0;
}

int guest_pool_new(struct mosixd *d, struct err *e)
{
	struct epoll_event edges = {.events = EPOLLIN | EPOLLET};
	struct guest_pool *s = calloc(1, sizeof(*s));

	if (!s || make_slots(s) < 0) {
		free(s);
		return err_sys(e, -ENOMEM, "Cannot create the pool of guest processes");
	}
	d->guest_pool = s;
	s->d = d;
	for (struct stock *k = s->stocks; k <= &s->stocks[STOCKS_MAX]; k++) {
		k->pool = s;
		timer_init(&k->shrink_timer, on_calm, k);
	}
	s->stocks[0].target_count = 1;
	timer_init(&s->refill_timer, on_refill, s);
	s->mountinfo_fd = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
	s->changes_fd = s->mountinfo_fd < 0 ? -1 : epoll_create1(EPOLL_CLOEXEC);
	if (s->changes_fd < 0 ||
	    epoll_ctl(s->changes_fd, EPOLL_CTL_ADD, s->mountinfo_fd, &edges) < 0)
		return err_sys(e, -errno, "Cannot watch /proc/self/mountinfo");
	reader_start(d->loop, &s->changes, on_mount_change, s, s->changes_fd);
	refill_later(s, REFILL_SECONDS);
	return 0;
}

void guest_pool_free(struct mosixd *d)
{
	struct guest_pool *s = d->guest_pool;

	if (!s)
		return;
	ev_timer_stop(d->loop, &s->refill_timer);
	for (struct stock *k = s->stocks; k <= &s->stocks[STOCKS_MAX]; k++)
		close_stock(k);
	for (unsigned int i = 0; i < s->count; i++) {
		ev_io_stop(d->loop, &s->slots[i].died);
		process_close(&s->slots[i].process);
		fd_close(s->slots[i].fd);
	}
	ev_io_stop(d->loop, &s->changes);
	fd_close(s->changes_fd);
	fd_close(s->mountinfo_fd);
	free(s->slots);
	free(s);
	d->guest_pool = NULL;
}
