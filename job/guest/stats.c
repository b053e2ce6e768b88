/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports the job's usage to mosixd: about once a second while the job is active, and ever more
 * rarely while it is idle, because there may be many idle jobs. The daemon tells the guest when the
 * job seems busy again.
 */
#include "common/job_id.h"
#include "common/log.h"
#include "job/guest/guest.h"

#define FIRST 0.2 /* seconds to the first sample; most short jobs end sooner */
#define ACTIVE 1.0
#define IDLE_MAX 64.0
#define WAKING 0.3 /* seconds from the daemon's wake-up to the next report */
#define IDLE_DEMAND 20
#define RSS_CHANGE (1u << 20)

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
	guest_probes_start(g, n);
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

static bool sample_usage(struct guest *g, struct usage_numbers *ret)
{
	if (!g->usage.demand && usage_open(&g->usage, g->cgroup) < 0)
		return false;
	if (usage_sample(&g->usage, ret) < 0)
		return false;
	if (g->max_rss < ret->rss)
		g->max_rss = ret->rss;
	return true;
}

static void stats_event(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;
	bool first = !g->usage.sampled_ns;
	struct usage_numbers n;

	(void)loop;
	(void)revents;
	/* Skip a frozen job: sampling thousands of processes would take the CPU from criu. */
	if (!g->frozen && sample_usage(g, &n) && !first)
		send_stats(g, &n);
	schedule_stats(g, g->stats_interval);
}

void guest_stats_init(struct guest *g)
{
	ev_init(&g->stats, stats_event);
	g->stats.data = g;
	g->usage.cpu_stat_fd = g->usage.pressure_fd = g->usage.source.fd = -1;
}

void guest_stats_start(struct guest *g)
{
	g->stats_interval = ACTIVE;
	schedule_stats(g, FIRST);
}

void guest_stats_stop(struct guest *g)
{
	ev_timer_stop(g->loop, &g->stats);
	guest_probes_stop(g);
	usage_close(&g->usage);
	g->usage.sampled_ns = 0;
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
	struct usage_numbers n;

	if (!ev_is_active(&g->stats) || g->stats_interval <= ACTIVE)
		return;
	g->stats_interval = ACTIVE;
	schedule_stats(g, sample_usage(g, &n) ? WAKING : ACTIVE);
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
