/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Samples the node once a second, smooths the values and publishes them (sample.h). Also decides
 * when memory is short, and keeps the flags and job classes that the node advertises.
 */
#include "daemon/sample/sample.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/system/cpu_mask.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/second_tick.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/sample/sample_priv.h"

/* Polling interval. It shares no rhythm with the second or the kernel's tick, to avoid aliasing. */
#define QUICK_SECONDS 0.107
#define SHORTEST_NS 500000000

static bool is_of_job(void *arg, pid_t pid)
{
	char name[CGROUP_PATH_MAX];

	return cgroup_name_of(pid, name, sizeof(name)) == 0 && jobs_cgroup_rest(name);
}

static void store_reading(struct sample *s, const struct sample_reading *r)
{
	s->details = r->details;
	s->facts.cpus = r->cpus;
	s->facts.mem_total = r->mem_total;
	s->facts.mem_free = r->mem_free;
}

static void update_memory_low(struct mosixd *d)
{
	struct sample *s = d->sample;
	bool was = s->flags & NODE_MEMORY_LOW;

	s->stalled = load_smooth_used(s->stalled, s->details.pressure.memory);
	sample_set_flags(d, NODE_MEMORY_LOW,
			 load_is_memory_low(was, &s->facts, s->stalled) ? NODE_MEMORY_LOW : 0);
	if (was != ((s->flags & NODE_MEMORY_LOW) != 0))
		log_info("Memory is %s: %u of %u MiB are free, %u/1000 of the time something waits "
			 "for memory",
			 was ? "no longer short" : "short", s->facts.mem_free, s->facts.mem_total,
			 s->stalled);
}

static void log_node(struct sample *s)
{
	const struct sample_pressure *p = &s->details.pressure;

	log_debug("Node: cpus %u busy %u runnable %u leaving %u exporting %u memory %u free %u "
		  "pressure %u %u %u",
		  s->facts.cpus, s->details.busy, s->details.runnable, s->views.leaving,
		  s->views.exporting, s->facts.mem_total, s->facts.mem_free, p->cpu, p->memory,
		  p->io);
}

static void sample_on_tick(struct ev_loop *loop, struct ev_periodic *w, int revents)
{
	struct mosixd *d = w->data;
	struct sample *s = d->sample;
	struct sample_of_jobs jobs = {0};
	struct sample_reading r;
	int64_t now = clock_nsec();

	/* Skip an interval that is too short to be meaningful, after start-up or a clock change. */
	if (now - s->sampled_ns < SHORTEST_NS)
		return;
	s->sampled_ns = now;
	PUBLISH(d, sample_jobs, d, &jobs);
	sample_node_read(&s->node, now, &jobs, &r);
	store_reading(s, &r);
	update_memory_low(d);
	load_sample(&s->views, r.details.runnable);
	if (log_level >= LOG_DEBUG)
		log_node(s);
	PUBLISH(d, sampled, d);
}

static void sample_on_poll(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mosixd *d = w->data;

	sample_node_poll_runnable(&d->sample->node);
}

static int open_node(struct mosixd *d)
{
	struct sample *s = d->sample;
	const struct sample_node_config c = {
		.root = "",
		.whole_machine = sample_node_is_whole(),
		.cpus = sample_node_affinity(),
		.jobs_cgroup = jobs_cgroup_path(),
		.own_cgroup = d->cgroup,
		.is_job_process = is_of_job,
	};
	const struct sample_of_jobs none = {0};
	char jobs_unit[CGROUP_PATH_MAX];
	struct sample_reading r;
	int ret;

	ret = sample_node_open(&s->node, &c);
	if (ret < 0)
		return ret;
	memcpy(jobs_unit, d->cgroup, sizeof(jobs_unit));
	if (cgroup_to_jobs_unit(jobs_unit))
		cgroup_limits_add(&s->node.limits, jobs_unit);
	/* The first sample gives the sizes; rates need the next one. */
	s->sampled_ns = clock_nsec();
	sample_node_read(&s->node, s->sampled_ns, &none, &r);
	store_reading(s, &r);
	return 0;
}

int sample_new(struct mosixd *d, struct err *e)
{
	struct sample *s = calloc(1, sizeof(*s));
	int r;

	if (!s)
		return err_sys(e, -ENOMEM, "Cannot sample this node");
	d->sample = s;
	ev_init(&s->tick, sample_on_tick);
	sample_speed_init(d);
	s->facts.node = d->config.self;
	s->facts.classes = UINT8_MAX;
	s->facts.cores = 1000 * cpu_topology_own_cores();
	s->facts.cpu_class = compatibility_own_class(d);
	r = open_node(d);
	if (r < 0)
		return err_sys(e, r, "Cannot find out what this node may use (/proc)");
	second_tick_start(d->loop, &s->tick, sample_on_tick, d);
	/* Poll only if necessary, so that an idle node can sleep. */
	if (sample_node_needs_polling(&s->node))
		timer_start(d->loop, &s->poll_timer, sample_on_poll, d, QUICK_SECONDS,
			    QUICK_SECONDS);
	return 0;
}

void sample_free(struct mosixd *d)
{
	struct sample *s = d->sample;

	if (!s)
		return;
	ev_periodic_stop(d->loop, &s->tick);
	ev_timer_stop(d->loop, &s->poll_timer);
	sample_speed_free(d);
	sample_node_close(&s->node);
	free(s);
	d->sample = NULL;
}

/* ------------------------------------------------------------------ queries and settings */

void sample_refresh_memory(struct mosixd *d)
{
	struct sample *s = d->sample;
	struct sample_reading r = {.mem_total = s->facts.mem_total, .mem_free = s->facts.mem_free};

	sample_node_memory(&s->node, &r);
	s->facts.mem_total = r.mem_total;
	s->facts.mem_free = r.mem_free;
}

const struct node_facts *sample_facts(struct mosixd *d)
{
	struct sample *s = d->sample;
	struct job_counts n = {0};

	PUBLISH(d, count_jobs, d, &n);
	s->facts.flags = s->flags | (d->own_info->criu_problem ? NODE_NO_MOVES : 0);
	s->facts.flags |= d->own_info->n_gpus ? NODE_HAS_GPUS : 0;
	s->facts.flags |= s->is_starved ? NODE_MEMORY_LOW : 0;
	s->facts.speed = sample_speed(d);
	s->facts.runnable = s->views.leaving;
	s->facts.guests = (uint16_t)MIN(n.foreign_copies, UINT16_MAX);
	s->facts.jobs = (uint16_t)MIN(n.home_jobs, UINT16_MAX);
	return &s->facts;
}

const struct sample_details *sample_details(const struct mosixd *d)
{
	return &d->sample->details;
}

struct sample_headroom sample_least_headroom(const struct mosixd *d)
{
	return (struct sample_headroom){.total_mib = d->sample->facts.mem_total,
					.free_mib = d->sample->facts.mem_free};
}

struct sample_headroom sample_read_headroom(const struct mosixd *d)
{
	struct sample_headroom h = sample_least_headroom(d);

	sample_node_headroom(&d->sample->node, &h);
	return h;
}

void sample_set_starved(struct mosixd *d, bool starved)
{
	d->sample->is_starved = starved;
}

bool sample_is_starved(const struct mosixd *d)
{
	return d->sample->is_starved;
}

void sample_set_flags(struct mosixd *d, uint32_t mask, uint32_t flags)
{
	d->sample->flags = (d->sample->flags & ~mask) | (flags & mask);
}

void sample_set_classes(struct mosixd *d, uint8_t classes)
{
	d->sample->facts.classes = classes;
}

static void describe_load(struct mosixd *d, uint32_t to, struct node_facts *facts)
{
	*facts = *sample_facts(d);
}

const struct subscriptions sample_subscriptions = {.describe_load = describe_load};
