/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports the job's usage to mosixd: about once a second while the job is active, and ever more
 * rarely while it is idle, because there may be many idle jobs. The daemon tells the guest when the
 * job seems busy again. An inspector (inspector.h) takes the samples, and keeps their history.
 */
#include "common/clock.h"
#include "common/fail_point.h"
#include "job/guest/guest.h"
#include "job/guest/inspector.h"
#include "job/guest/measure/stopped_vfork.h"

#define FIRST 0.2 /* seconds to the first sample; most short jobs end sooner */
#define ACTIVE 1.0
#define IDLE_MAX 64.0
#define WAKING 0.3 /* seconds from the daemon's wake-up to the next report */
#define IDLE_DEMAND 20
#define RSS_CHANGE (1u << 20)
#define SAMPLE_SECONDS TEST_NUMBER("guest/inspect-seconds", 20)
#define STOPPED_MOST 20 /* thousandths of a CPU: a job that uses less may be stopped */
#define SUSPECT_MS 10000

struct sample {
	struct usage_numbers numbers;
	bool is_first; /* of its inspector, so it has no rates */
	bool has_stopped_vfork;
};

static struct inspector inspector;
static struct usage_numbers last_numbers;
static bool is_report_due; /* it had to wait for the inspector */
static int64_t stop_suspected_until_ms;

/* Runs in the inspector. The question says whether a stop is suspected. */
static int take_sample(struct guest *g, const void *question, void *answer)
{
	static struct usage usage;
	const bool *suspected = question;
	struct sample *ret = answer;
	int r = usage.demand ? 0 : usage_open(&usage, g->cgroup);

	ret->is_first = !usage.sampled_ns;
	if (r == 0)
		r = usage_sample(&usage, &ret->numbers);
	if (r == 0 && !ret->is_first && (ret->numbers.used <= STOPPED_MOST || *suspected))
		ret->has_stopped_vfork = stopped_vfork_exists(g->cgroup);
	return r;
}

static void ask_for_sample(struct guest *g, inspector_done_fn *done)
{
	static const struct inspection kind = {"mosix-usage", take_sample, sizeof(bool),
					       sizeof(struct sample)};
	const bool suspected = clock_ms() < stop_suspected_until_ms;

	inspector_ask(&inspector, g, &kind, &suspected, SAMPLE_SECONDS, done);
}

static void schedule_stats(struct guest *g, double seconds)
{
	ev_timer_stop(g->loop, &g->stats);
	ev_timer_set(&g->stats, seconds, 0.0);
	ev_timer_start(g->loop, &g->stats);
}

static bool has_changed(const struct guest *g, const Mosix__GuestStats *m)
{
	uint64_t rss =
		g->reported.rss > m->rss ? g->reported.rss - m->rss : m->rss - g->reported.rss;

	return m->demand >= IDLE_DEMAND || g->reported.demand >= IDLE_DEMAND || rss >= RSS_CHANGE ||
	       m->net_rate != g->reported.net_rate || m->stopped != g->reported.stopped ||
	       m->processes != g->reported.processes;
}

static void send_stats(struct guest *g, const struct usage_numbers *n)
{
	Mosix__GuestStats m = MOSIX__GUEST_STATS__INIT;

	m.has_job = m.has_gen = m.has_cpu_usec = m.has_rss = m.has_processes = true;
	m.has_stopped = m.has_demand = m.has_used = m.has_file_bytes = true;
	m.job = g->job;
	m.gen = g->gen;
	m.cpu_usec = n->cpu_usec;
	m.rss = n->rss;
	m.processes = n->processes;
	m.stopped = g->stopped;
	m.demand = n->demand;
	m.used = n->used;
	m.file_bytes = n->file_bytes;
	m.has_net_bytes = m.has_net_rate = true;
	m.net_bytes = g->net_bytes;
	m.net_rate = g->net_rate;
	m.has_copyable = m.has_written = true;
	m.copyable = g->write_rate.copyable;
	m.written = g->write_rate.written;
	m.has_open_rate = true;
	m.open_rate = g->open_rate;
	guest_send(g, MOSIX__MSG_TYPE__MSG_GUEST_STATS, &m.base);
	if (has_changed(g, &m))
		g->stats_interval = ACTIVE;
	else if (g->stats_interval < IDLE_MAX)
		g->stats_interval *= 2;
	g->reported.demand = m.demand;
	g->reported.rss = m.rss;
	g->reported.net_rate = m.net_rate;
	g->reported.processes = m.processes;
	g->reported.stopped = m.stopped;
}

/* Home must learn of a stop even if there are no new numbers. */
static void report_stop(struct guest *g)
{
	if (g->stopped != g->reported.stopped)
		send_stats(g, &last_numbers);
}

static void on_sample(struct guest *g, void *answer)
{
	const struct sample *s = answer;

	if (s && g->max_rss < s->numbers.rss)
		g->max_rss = s->numbers.rss;
	if (s && !s->is_first) {
		last_numbers = s->numbers;
		send_stats(g, &s->numbers);
		guest_probes_start(g, &s->numbers, s->has_stopped_vfork);
	} else if (!s) {
		report_stop(g);
	}
	/* A report that was brought forward meanwhile keeps its time. */
	if (is_report_due || ev_timer_remaining(g->loop, &g->stats) > WAKING)
		schedule_stats(g, is_report_due ? 0.0 : g->stats_interval);
}

static void on_waking_sample(struct guest *g, void *answer)
{
	schedule_stats(g, is_report_due ? 0.0 : WAKING);
}

static void stats_event(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;
	const bool was_due = is_report_due;

	is_report_due = inspector_is_busy(&inspector);
	if (is_report_due && was_due)
		report_stop(g);
	/* Skip a frozen job: sampling thousands of processes would take the CPU from criu. */
	if (!is_report_due && !g->frozen)
		ask_for_sample(g, on_sample);
	schedule_stats(g, is_report_due ? ACTIVE : g->stats_interval);
}

void guest_stats_init(struct guest *g)
{
	ev_init(&g->stats, stats_event);
	g->stats.data = g;
}

void guest_stats_start(struct guest *g)
{
	g->stats_interval = ACTIVE;
	schedule_stats(g, FIRST);
}

void guest_stats_stop(struct guest *g)
{
	ev_timer_stop(g->loop, &g->stats);
	guest_probes_stop_measuring();
	inspector_stop(&inspector);
}

void guest_stats_soon(struct guest *g)
{
	if (ev_is_active(&g->stats))
		schedule_stats(g, 0.0);
}

/*
 * Takes a fresh sample first, or the report would average the new activity over the long idle time.
 */
void guest_stats_wake(struct guest *g)
{
	if (!ev_is_active(&g->stats) || g->stats_interval <= ACTIVE)
		return;
	g->stats_interval = ACTIVE;
	schedule_stats(g, ACTIVE);
	if (!inspector_is_busy(&inspector))
		ask_for_sample(g, on_waking_sample);
}

/* Searches for a while, because a single search misses a parent that a thaw has just woken. */
void guest_stats_suspect_stop(struct guest *g)
{
	stop_suspected_until_ms = clock_ms() + SUSPECT_MS;
	guest_stats_wake(g);
}

/*
 * Stores the counts for the next report and brings that forward: a job that uses the network is not
 * idle.
 */
void guest_stats_net(struct guest *g, const Mosix__GuestNet *m)
{
	g->net_bytes = m->bytes;
	g->net_rate = m->rate;
	if (ev_is_active(&g->stats) && g->stats_interval > ACTIVE) {
		g->stats_interval = ACTIVE;
		schedule_stats(g, WAKING);
	}
}
