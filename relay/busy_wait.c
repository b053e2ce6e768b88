/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the relay awake for a moment while packets follow each other closely. Waking an idle CPU
 * takes longer than forwarding a packet, and a request with its answer wakes a relay four times.
 *
 * The relay yields its CPU to any process that wants it. If that process keeps the CPU, the relay
 * sleeps between packets for a while, because the scheduler then serves it sooner.
 */
#include <sched.h>

#include "relay/relay.h"

#define CLOSE_SECONDS 250e-6
#define KEPT_SECONDS 1e-3
#define REST_FACTOR 20 /* times the time for which the other process kept the CPU */

/* False too if the clock was set back. */
static bool is_within(double now, double since, double seconds)
{
	return now >= since && now - since < seconds;
}

static void on_idle(struct ev_loop *loop, struct ev_idle *w, int revents)
{
	struct busy_wait *b = w->data;
	double away;

	if (!is_within(ev_now(loop), b->last_packet, CLOSE_SECONDS)) {
		ev_idle_stop(loop, w);
		return;
	}
	sched_yield();
	away = ev_time() - ev_now(loop);
	if (away > KEPT_SECONDS) {
		b->rests_since = ev_now(loop);
		b->rest = REST_FACTOR * (away < 1 ? away : 1);
	}
}

void busy_wait_note_packet(struct relay *r)
{
	struct busy_wait *b = &r->busy_wait;
	const double now = ev_now(r->loop);

	if (is_within(now, b->rests_since, b->rest)) {
		ev_idle_stop(r->loop, &b->idle);
	} else if (now > b->last_packet && is_within(now, b->last_packet, CLOSE_SECONDS) &&
		   !ev_is_active(&b->idle)) {
		ev_idle_init(&b->idle, on_idle);
		b->idle.data = b;
		ev_idle_start(r->loop, &b->idle);
	}
	b->last_packet = now;
}
