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
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/spawn.h"

#define GUEST_PROGRAM LIBEXECDIR "/mosix-guest"
/* Delay the refill, so that the job that took the last process gets the CPUs first. */
#define REFILL_SECONDS 0.02
/* Further processes start one by one, for the same reason. */
#define NEXT_SECONDS 0.005
/* Back off after a process has died by itself or failed to start: the next may too. */
#define RETRY_SECONDS 1.0
/* Starts less than BURST_SECONDS apart form a burst. It ends CALM_SECONDS after the last start. */
#define BURST_SECONDS 0.5
#define CALM_SECONDS 3.0
#define POOL_MAX 66

struct pool_slot {
	struct guest_pool *pool;
	struct process process;
	int fd; /* our end of its connection; -1 if the slot is empty or dismissed */
	struct ev_io died;
};

struct guest_pool {
	struct mosixd *d;
	struct pool_slot *slots;
	unsigned int count;        /* number of slots: 2 per CPU, plus 2 */
	unsigned int target_count; /* number of processes to keep ready */
	ev_tstamp last_take;       /* time of the last guest_pool_take() */
	bool failing;              /* the last refill failed, which has been logged */
	struct ev_timer refill_timer;
	struct ev_timer shrink_timer;
	int mountinfo_fd; /* /proc/self/mountinfo, polled for changes */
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

/*
 * Returns true once after each change of the mount table. A change makes the idle guests useless,
 * because each has the mounts from the time of its start.
 */
static bool poll_mount_change(const struct guest_pool *s)
{
	struct pollfd p = {.fd = s->mountinfo_fd, .events = POLLPRI};

	return poll(&p, 1, 0) != 0;
}

/* Schedules a refill in @seconds, unless one is due sooner. */
static void refill_later(struct guest_pool *s, ev_tstamp seconds)
{
	if (ev_is_active(&s->refill_timer) &&
	    ev_timer_remaining(s->d->loop, &s->refill_timer) <= seconds)
		return;
	timer_restart(s->d->loop, &s->refill_timer, seconds, 0.0);
}

static unsigned int count_ready(const struct guest_pool *s)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < s->count; i++)
		n += s->slots[i].fd >= 0;
	return n;
}

static struct pool_slot *find_empty_slot(struct guest_pool *s)
{
	for (unsigned int i = 0; i < s->count; i++)
		if (s->slots[i].process.pidfd < 0)
			return &s->slots[i];
	return NULL;
}

/* Dismisses all but @keep idle guests. A guest exits when its connection closes. */
static void dismiss_idle(struct guest_pool *s, unsigned int keep)
{
	for (unsigned int i = 0; i < s->count; i++) {
		if (s->slots[i].fd < 0)
			continue;
		if (keep)
			keep--;
		else
			s->slots[i].fd = fd_close(s->slots[i].fd);
	}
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

static void on_refill(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct guest_pool *s = w->data;
	struct pool_slot *t = find_empty_slot(s);
	int r;

	if (!t || count_ready(s) >= s->target_count)
		return;
	if (poll_mount_change(s))
		dismiss_idle(s, 0);
	r = spawn_guest(s->d, &t->process, &t->fd);
	if (r < 0) {
		if (!s->failing)
			log_warn("Cannot start a spare guest process: %s", strerror(-r));
		s->failing = true;
		refill_later(s, RETRY_SECONDS);
		return;
	}
	s->failing = false;
	reader_start(loop, &t->died, on_idle_guest_died, t, t->process.pidfd);
	refill_later(s, NEXT_SECONDS);
}

static void on_calm(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct guest_pool *s = w->data;

	s->target_count = 1;
	dismiss_idle(s, 1);
}

/* Doubles the pool with each start of a burst, so that later starts find a process ready. */
static void note_start(struct guest_pool *s)
{
	ev_tstamp now = ev_now(s->d->loop);

	if (now - s->last_take < BURST_SECONDS)
		s->target_count = s->target_count * 2 < s->count ? s->target_count * 2 : s->count;
	s->last_take = now;
	if (s->target_count == 1)
		return;
	timer_restart(s->d->loop, &s->shrink_timer, CALM_SECONDS, 0.0);
}

int guest_pool_take(struct mosixd *d, struct process *ret, int *ret_fd)
{
	struct guest_pool *s = d->guest_pool;
	struct pool_slot *t = s->slots;

	if (poll_mount_change(s))
		dismiss_idle(s, 0);
	note_start(s);
	refill_later(s, REFILL_SECONDS);
	while (t < s->slots + s->count && t->fd < 0)
		t++;
	if (t == s->slots + s->count)
		return spawn_guest(d, ret, ret_fd);
	ev_io_stop(d->loop, &t->died);
	*ret = t->process;
	*ret_fd = steal_fd(&t->fd);
	t->process = (struct process)PROCESS_NULL;
	return 0;
}

void guest_pool_renew(struct mosixd *d)
{
	dismiss_idle(d->guest_pool, 0);
}

static int make_slots(struct guest_pool *s)
{
	long cpus = sysconf(_SC_NPROCESSORS_ONLN);

	s->count = cpus < 1 ? 4 : (unsigned int)cpus * 2 + 2;
	s->count = s->count < POOL_MAX ? s->count : POOL_MAX;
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
	struct guest_pool *s = calloc(1, sizeof(*s));

	if (!s || make_slots(s) < 0) {
		free(s);
		return err_sys(e, -ENOMEM, "Cannot create the pool of guest processes");
	}
	d->guest_pool = s;
	s->d = d;
	s->target_count = 1;
	timer_init(&s->refill_timer, on_refill, s);
	timer_init(&s->shrink_timer, on_calm, s);
	s->mountinfo_fd = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
	if (s->mountinfo_fd < 0)
		return err_sys(e, -errno, "Cannot open /proc/self/mountinfo");
	refill_later(s, REFILL_SECONDS);
	return 0;
}

void guest_pool_free(struct mosixd *d)
{
	struct guest_pool *s = d->guest_pool;

	if (!s)
		return;
	ev_timer_stop(d->loop, &s->refill_timer);
	ev_timer_stop(d->loop, &s->shrink_timer);
	for (unsigned int i = 0; i < s->count; i++) {
		ev_io_stop(d->loop, &s->slots[i].died);
		process_close(&s->slots[i].process);
		fd_close(s->slots[i].fd);
	}
	fd_close(s->mountinfo_fd);
	free(s->slots);
	free(s);
	d->guest_pool = NULL;
}
