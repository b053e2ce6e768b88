/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Renews the lease, and freezes the job without one; see lease.h. */
#include "job/guest/lease.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "ckpt/process/interrupted_calls.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/system/freeze_mark.h"
#include "job/container/job_spec.h"
#include "job/guest/event_loop.h"
#include "job/guest/keeper.h"

#define RENEW_SECONDS 1.0
/* More than RENEW_SECONDS, and less than STOP_SECONDS in daemon/home/saved/checkpoint_recover.c. */
#define KEEPER_MARGIN_MS 2000
/* A new job has no checkpoint yet, so no second copy can exist. */
#define FIRST_LEASE_MS 5000

struct lease {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	lease_expired_fn *on_expired;
	void *arg;
	ev_timer timer;
	int64_t until_ms; /* end of the lease, by lease_clock_ms() */
	bool expired;     /* the job must stay frozen */
	struct keeper keeper;
	int64_t deadline_ms; /* the keeper's deadline */
};

/* Returns a clock that keeps counting while the machine is suspended. */
static int64_t lease_clock_ms(void)
{
	return clock_read_nsec(CLOCK_BOOTTIME) / 1000000;
}

/* Freezes the job anew on each call, because mosixd or an aborted move may have thawed it. */
static void hold_job(struct lease *l)
{
	if (!l->expired)
		log_warn("Job %s is frozen until its home answers", jobid_str(l->copy->job).s);
	l->expired = true;
	(void)freeze_mark_set(l->copy->cgroup, MARK_LEASE, true);
	l->on_expired(l->arg);
	if (!job_copy_is_frozen(l->copy))
		(void)cgroup_freeze(l->copy->cgroup, 0);
}

static int extend_deadline(struct lease *l, int64_t now)
{
	const int64_t last = l->deadline_ms;
	int r;

	l->deadline_ms = MAX(l->until_ms, now) + KEEPER_MARGIN_MS;
	if (l->keeper.pid) {
		r = keeper_set_deadline(&l->keeper, l->deadline_ms);
		if (lease_clock_ms() < last && keeper_is_alive(&l->keeper))
			return r;
		/* Replace a keeper past its deadline, too: its freeze might follow our thaw. */
		keeper_stop(&l->keeper);
		if (lease_clock_ms() >= last)
			hold_job(l);
	}
	r = keeper_start(&l->keeper, l->copy->cgroup);
	return r < 0 ? r : keeper_set_deadline(&l->keeper, l->deadline_ms);
}

static void renew_lease(struct ev_loop *loop, ev_timer *w, int revents)
{
	Mosix__Lease m = MOSIX__LEASE__INIT;
	struct lease *l = w->data;
	int r;

	m.has_job = m.has_gen = m.has_asked_ms = true;
	m.job = l->copy->job;
	m.gen = l->copy->gen;
	m.asked_ms = lease_clock_ms();
	if (!l->copy->init)
		return;
	if (m.asked_ms >= l->until_ms)
		hold_job(l);
	r = extend_deadline(l, m.asked_ms);
	if (r < 0) {
		log_err("Job %s cannot renew its lease without mosix-keeper: %s",
			jobid_str(l->copy->job).s, strerror(-r));
		return;
	}
	daemon_send(l->daemon, MOSIX__MSG_TYPE__MSG_LEASE_REQUEST, &m.base);
}

void lease_start(struct lease *l, bool frozen)
{
	if (!job_spec_needs_lease(l->copy->spec) || job_copy_is_at_home(l->copy))
		return;
	l->expired = frozen;
	(void)freeze_mark_set(l->copy->cgroup, MARK_LEASE, frozen);
	l->until_ms = frozen ? 0 : lease_clock_ms() + FIRST_LEASE_MS;
	ev_timer_init(&l->timer, renew_lease, 0.0, RENEW_SECONDS);
	l->timer.data = l;
	ev_timer_start(event_loop, &l->timer);
}

void lease_granted(struct lease *l, const Mosix__Lease *m)
{
	const int64_t now = lease_clock_ms(), length = (int64_t)m->seconds * 1000;
	struct call_waits none = {0};
	int r;

	if (m->asked_ms > now || m->asked_ms <= now - length)
		return;
	l->until_ms = m->asked_ms + length;
	if (!l->expired)
		return;
	(void)freeze_mark_set(l->copy->cgroup, MARK_LEASE, false);
	r = !job_copy_is_frozen(l->copy) && !m->frozen &&
			    !freeze_mark_is_set(l->copy->cgroup, MARK_MEMORY)
		    ? calls_thaw(l->copy->cgroup, &none)
		    : 0;
	if (r < 0)
		log_err("Job %s: cannot thaw it: %s", jobid_str(l->copy->job).s, strerror(-r));
	l->expired = false;
}

bool lease_is_expired(const struct lease *l)
{
	return l->expired;
}

void lease_end(struct lease *l)
{
	keeper_stop(&l->keeper);
}

struct lease *lease_new(const struct job_copy *copy, struct daemon_connection *daemon,
			lease_expired_fn *on_expired, void *arg)
{
	struct lease *l = malloc(sizeof(*l));

	if (!l)
		return NULL;
	*l = (struct lease){.copy = copy, .daemon = daemon, .on_expired = on_expired, .arg = arg};
	return l;
}
