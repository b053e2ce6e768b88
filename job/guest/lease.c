/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's side of the lease. Home restores a job with --recover when its node seems dead, but
 * perhaps only the link or mosixd has failed. So a copy away from home runs only while it holds a
 * lease, and home waits until the last lease has ended.
 *
 * A lease counts from the request, so a late grant gives no extra time. A keeper (keeper.h) stops
 * the job if the guest dies or hangs.
 */
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "job/guest/guest.h"

#define RENEW_SECONDS 1.0
/* More than RENEW_SECONDS, and less than STOP_SECONDS in daemon/home/checkpoint_recover.c. */
#define KEEPER_MARGIN_MS 2000
/* A new job has no checkpoint yet, so no second copy can exist. */
#define FIRST_LEASE_MS 5000

/* Returns a clock that keeps counting while the machine is suspended. */
static int64_t lease_clock_ms(void)
{
	return clock_read_nsec(CLOCK_BOOTTIME) / 1000000;
}

/* Freezes the job anew on each call, because mosixd or an aborted move may have thawed it. */
static void hold_job(struct guest *g)
{
	if (!g->lease.expired)
		log_warn("Job %s is frozen until its home answers", jobid_str(g->job).s);
	g->lease.expired = true;
	guest_source_give_up(g, "The job's home does not answer");
	if (!g->frozen)
		(void)cgroup_freeze(g->cgroup, 0);
}

static int extend_deadline(struct guest *g, int64_t now)
{
	struct guest_lease *l = &g->lease;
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
			hold_job(g);
	}
	r = keeper_start(&l->keeper, g->cgroup);
	return r < 0 ? r : keeper_set_deadline(&l->keeper, l->deadline_ms);
}

static void renew_lease(struct ev_loop *loop, ev_timer *w, int revents)
{
	Mosix__Lease m = MOSIX__LEASE__INIT;
	struct guest *g = w->data;
	int r;

	m.has_job = m.has_gen = m.has_asked_ms = true;
	m.job = g->job;
	m.gen = g->gen;
	m.asked_ms = lease_clock_ms();
	if (!g->init)
		return;
	if (m.asked_ms >= g->lease.until_ms)
		hold_job(g);
	r = extend_deadline(g, m.asked_ms);
	if (r < 0) {
		log_err("Job %s cannot renew its lease without mosix-keeper: %s",
			jobid_str(g->job).s, strerror(-r));
		return;
	}
	guest_send(g, MOSIX__MSG_TYPE__MSG_LEASE_REQUEST, &m.base);
}

void guest_lease_start(struct guest *g)
{
	if (!g->spec->recover || strcmp(g->tree, "/") == 0)
		return;
	g->lease.expired = g->frozen;
	g->lease.until_ms = g->frozen ? 0 : lease_clock_ms() + FIRST_LEASE_MS;
	ev_timer_init(&g->lease.timer, renew_lease, 0.0, RENEW_SECONDS);
	g->lease.timer.data = g;
	ev_timer_start(g->loop, &g->lease.timer);
}

void guest_lease_granted(struct guest *g, const Mosix__Lease *m)
{
	const int64_t now = lease_clock_ms(), length = (int64_t)m->seconds * 1000;
	struct call_waits none = {0};
	int r;

	if (m->asked_ms > now || m->asked_ms <= now - length)
		return;
	g->lease.until_ms = m->asked_ms + length;
	r = g->lease.expired && !g->frozen && !m->frozen ? calls_thaw(g->cgroup, &none) : 0;
	if (r < 0)
		log_err("Job %s: cannot thaw it: %s", jobid_str(g->job).s, strerror(-r));
	g->lease.expired = false;
}
