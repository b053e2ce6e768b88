/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns the simulated state into the facts that a policy may see: those of a node itself, of its
 * jobs and of the other nodes.
 */
#include <math.h>
#include <stdlib.h>

#include "common/array.h"
#include "common/config/settings.h"
#include "sim/run.h"

bool sim_is_reachable(const struct sim *s, uint32_t a, uint32_t b)
{
	const struct sim_conf *c = s->conf;
	double seconds = (double)s->now_us / 1e6;
	uint32_t cut = (uint32_t)(c->partition_share * s->c.count);

	if (!s->c.nodes[a].alive || !s->c.nodes[b].alive)
		return false;
	if (seconds < c->partition_start || seconds >= c->partition_start + c->partition_length)
		return true;
	return (a < cut) == (b < cut);
}

void sim_self_facts(const struct sim *s, uint32_t node, struct node_facts *ret)
{
	const struct sim_node *n = &s->c.nodes[node];
	double free = fmax(n->memory - n->memory_used - n->memory_reserved, 0);
	const double guests_max =
		s->conf->guests < 0 ? conf_default_guests((uint32_t)n->cpus) : s->conf->guests;

	*ret = (struct node_facts){
		.node = node_number(node),
		.flags = n->guests + n->incoming >= guests_max ? NODE_NO_GUESTS | NODE_FULL : 0,
		.cpus = (uint32_t)(n->cpus * 1000),
		.cores = (uint32_t)(n->cores * 1000),
		.speed = (uint32_t)(n->speed * SPEED_STANDARD),
		.runnable = n->views.leaving,
		.mem_total = (uint32_t)n->memory,
		.mem_free = (uint32_t)free,
		.jobs = (uint16_t)(n->count > UINT16_MAX ? UINT16_MAX : n->count),
		.classes = 0xff,
	};
}

void sim_job_facts(struct sim *s, uint32_t job, struct job_facts *ret)
{
	const struct sim_job *j = &s->c.jobs[job];
	const struct trace_job *t = &s->trace->jobs[job];
	bool runs = j->state == JOB_RUNS;

	*ret = (struct job_facts){
		.job = (uint64_t)job + 1,
		.home = node_number(t->home),
		.flags = runs && !j->copying ? 0 : JOB_MOVING,
		.demand = j->demand,
		.used = j->used,
		.mem_hint = t->hint ? (uint32_t)ceil((double)t->memory) : 0,
		.age_ms = (uint32_t)((s->now_us - j->released_us) / 1000),
		.here_ms = (uint32_t)((s->now_us - j->arrived_us) / 1000),
	};
	/* A job's memory is unknown until it runs. */
	if (runs || j->state == JOB_MOVES)
		ret->memory = (uint32_t)ceil(job_memory(&s->c, job));
	ret->copyable = (uint32_t)(ret->memory * s->conf->copyable);
	ret->written = (uint32_t)(ret->copyable * s->conf->writes);
	if (runs)
		ret->growth = (uint32_t)ceil(job_growth(&s->c, job));
}

const struct sim_view *sim_view(struct sim *s, uint32_t node, enum sim_view_of of,
				struct sim_view *ret)
{
	struct sim_node *n = &s->c.nodes[node];
	uint32_t max = s->conf->candidates ? s->conf->candidates : s->c.count;

	s->know_ops->deliver_until(s->know, s->now_us);
	node_advance(n, s->now_us);
	*ret = (struct sim_view){.nodes = s->facts,
				 .alive_count = s->know_ops->alive_count(s->know, node)};
	sim_self_facts(s, node, &ret->self);
	if (of & VIEW_NODES)
		ret->node_count = s->know_ops->view(s->know, node, s->facts, max);
	if (!(of & VIEW_JOBS))
		return ret;
	if (ARRAY_RESERVE(s->job_facts, s->job_facts_size, n->count) < 0)
		return NULL;
	/* Departures show only in the node's load, like the work of the real daemons. */
	for (uint32_t i = 0; i < n->count; i++)
		if (s->c.jobs[n->jobs[i]].state == JOB_RUNS)
			sim_job_facts(s, n->jobs[i], &s->job_facts[ret->job_count++]);
	ret->jobs = s->job_facts;
	return ret;
}
