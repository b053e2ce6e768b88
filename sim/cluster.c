/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The machines of mosix-sim: processor sharing, memory, and the order in which jobs end. See
 * cluster.h.
 */
#include "sim/cluster.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include "common/array.h"

/* Less work than this is a rounding error, because times are whole microseconds. */
#define WORK_EPSILON 1e-12

/* ------------------------------------------------------------------ heap of nodes */

static bool is_due_before(const struct cluster *c, uint32_t a, uint32_t b)
{
	int64_t x = c->nodes[a].next_us, y = c->nodes[b].next_us;

	return x != y ? x < y : a < b;
}

static void heap_set(struct cluster *c, uint32_t at, uint32_t node)
{
	c->heap[at] = node;
	c->nodes[node].heap_index = at;
}

static void heap_move(struct cluster *c, uint32_t node)
{
	uint32_t at = c->nodes[node].heap_index, child;

	for (; at && is_due_before(c, node, c->heap[(at - 1) / 2]); at = (at - 1) / 2)
		heap_set(c, at, c->heap[(at - 1) / 2]);
	for (; (child = 2 * at + 1) < c->count; at = child) {
		if (child + 1 < c->count && is_due_before(c, c->heap[child + 1], c->heap[child]))
			child++;
		if (!is_due_before(c, c->heap[child], node))
			break;
		heap_set(c, at, c->heap[child]);
	}
	heap_set(c, at, node);
}

uint32_t cluster_next(const struct cluster *c)
{
	return c->heap[0];
}

/* ------------------------------------------------------------------ sharing */

static double rate_with(const struct sim_node *n, uint32_t count)
{
	const double work = n->cores + (fmin(count, n->cpus) - n->cores) * n->thread_gain;
	const double rate = n->speed * (count > n->cores ? work / count : 1);

	return n->full ? rate / n->paging : rate;
}

static void set_rates(struct cluster *c, struct sim_node *n)
{
	double need = n->memory_used + n->memory_reserved;

	n->full = need > n->memory;
	n->oom = need > n->memory * (1 + c->swap);
	n->rate = rate_with(n, n->count);
	n->stay_rate = rate_with(n, n->count + 1);
}

static void schedule_next_end(struct cluster *c, struct sim_node *n)
{
	double least = HUGE_VAL;

	for (uint32_t i = 0; i < n->count; i++)
		if (c->jobs[n->jobs[i]].finish_clock < least)
			least = c->jobs[n->jobs[i]].finish_clock;
	n->next_us = SIM_NEVER;
	if (n->count)
		n->next_us = n->last_us + (int64_t)ceil(fmax(least - n->clock, 0) / n->rate * 1e6);
	heap_move(c, (uint32_t)(n - c->nodes));
}

static void node_recompute(struct cluster *c, struct sim_node *n)
{
	set_rates(c, n);
	schedule_next_end(c, n);
}

void node_advance(struct sim_node *n, int64_t now_us)
{
	double dt = (double)(now_us - n->last_us) * 1e-6;

	n->clock += n->rate * dt;
	n->stay_clock += n->stay_rate * dt;
	n->last_us = now_us;
}

/* ------------------------------------------------------------------ jobs */

static double job_left(const struct cluster *c, uint32_t job)
{
	const struct sim_job *j = &c->jobs[job];

	if (j->state != JOB_RUNS)
		return j->work_left;
	return fmax(j->finish_clock - c->nodes[j->node].clock, 0);
}

static double job_done_share(const struct cluster *c, uint32_t job)
{
	return 1 - job_left(c, job) / (double)c->trace->jobs[job].length;
}

/* A growing job begins with a tenth of its size. */
double job_memory(const struct cluster *c, uint32_t job)
{
	const struct trace_job *t = &c->trace->jobs[job];
	double share = 1;

	if (c->jobs[job].state == JOB_DEPARTS)
		return 0;
	if (t->grow > 0)
		share = fmin(0.1 + 0.9 * job_done_share(c, job) / (double)t->grow, 1);
	return (double)t->memory * share;
}

double job_growth(const struct cluster *c, uint32_t job)
{
	const struct trace_job *t = &c->trace->jobs[job];

	if (t->grow <= 0 || job_done_share(c, job) >= (double)t->grow)
		return 0;
	return 0.9 * (double)(t->memory / t->grow / t->length) * c->nodes[c->jobs[job].node].rate;
}

void cluster_update_memory(struct cluster *c, uint32_t node, int64_t now_us)
{
	struct sim_node *n = &c->nodes[node];
	double used = 0;
	bool full = n->full;

	node_advance(n, now_us);
	for (uint32_t i = 0; i < n->count; i++)
		used += job_memory(c, n->jobs[i]);
	n->memory_used = used;
	set_rates(c, n);
	if (n->full != full)
		schedule_next_end(c, n);
}

void cluster_hold(struct cluster *c, uint32_t node, double memory, int64_t now_us)
{
	struct sim_node *n = &c->nodes[node];

	node_advance(n, now_us);
	n->memory_reserved = fmax(n->memory_reserved + memory, 0);
	node_recompute(c, n);
}

static int put_work(struct cluster *c, uint32_t job, uint32_t node, double work, int64_t now_us)
{
	struct sim_node *n = &c->nodes[node];
	struct sim_job *j = &c->jobs[job];

	node_advance(n, now_us);
	if (ARRAY_RESERVE(n->jobs, n->jobs_size, n->count + 1) < 0)
		return -ENOMEM;
	j->slot = n->count++;
	n->guests += j->home != node;
	n->jobs[j->slot] = job;
	j->node = node;
	j->finish_clock = n->clock + work;
	j->arrived_us = now_us;
	n->memory_used += job_memory(c, job);
	node_recompute(c, n);
	return 0;
}

int cluster_put(struct cluster *c, uint32_t job, uint32_t node, int64_t now_us)
{
	c->jobs[job].state = JOB_RUNS;
	return put_work(c, job, node, c->jobs[job].work_left, now_us);
}

int cluster_put_departure(struct cluster *c, uint32_t job, uint32_t node, double work,
			  int64_t now_us)
{
	c->jobs[job].state = JOB_DEPARTS;
	return put_work(c, job, node, work, now_us);
}

void cluster_take(struct cluster *c, uint32_t job, int64_t now_us)
{
	struct sim_job *j = &c->jobs[job];
	struct sim_node *n = &c->nodes[j->node];

	node_advance(n, now_us);
	n->memory_used = fmax(n->memory_used - job_memory(c, job), 0);
	j->work_left = job_left(c, job);
	j->state = j->state == JOB_DEPARTS ? JOB_STARTS : JOB_WAITS;
	n->count--;
	n->guests -= j->home != j->node;
	n->jobs[j->slot] = n->jobs[n->count];
	c->jobs[n->jobs[j->slot]].slot = j->slot;
	if (!n->count)
		n->memory_used = 0; /* drop accumulated rounding errors */
	node_recompute(c, n);
}

uint32_t cluster_take_ended(struct cluster *c, uint32_t node, int64_t now_us)
{
	struct sim_node *n = &c->nodes[node];

	node_advance(n, now_us);
	for (uint32_t i = 0; i < n->count; i++) {
		uint32_t job = n->jobs[i];

		if (c->jobs[job].finish_clock - n->clock > WORK_EPSILON * (1 + n->clock))
			continue;
		cluster_take(c, job, now_us);
		if (c->jobs[job].state != JOB_STARTS)
			c->jobs[job].state = JOB_ENDED;
		return job;
	}
	schedule_next_end(c, n);
	return SIM_NOWHERE;
}

/* ------------------------------------------------------------------ set-up and clean-up */

int cluster_init(struct cluster *c, const struct trace *t, const struct sim_conf *conf)
{
	*c = (struct cluster){
		.trace = t,
		.count = t->node_count,
		.swap = conf->swap,
		.nodes = calloc(t->node_count, sizeof(*c->nodes)),
		.heap = calloc(t->node_count, sizeof(*c->heap)),
		.jobs = calloc((size_t)t->job_count + 1, sizeof(*c->jobs)),
	};
	if (!c->nodes || !c->heap || !c->jobs) {
		cluster_done(c);
		return -ENOMEM;
	}
	for (uint32_t i = 0; i < c->count; i++) {
		struct sim_node *n = &c->nodes[i];

		n->cpus = t->nodes[i].cpus;
		n->cores = t->nodes[i].cores;
		n->thread_gain = conf->thread_gain;
		n->speed = t->nodes[i].speed;
		n->memory = t->nodes[i].memory;
		n->paging = conf->paging;
		n->next_us = SIM_NEVER;
		n->alive = true;
		heap_set(c, i, i);
		set_rates(c, n);
	}
	for (uint32_t i = 0; i < t->job_count; i++) {
		c->jobs[i].work_left = (double)t->jobs[i].length;
		c->jobs[i].waits_for = t->jobs[i].waits_for;
	}
	return 0;
}

void cluster_done(struct cluster *c)
{
	for (uint32_t i = 0; c->nodes && i < c->count; i++)
		free(c->nodes[i].jobs);
	free(c->nodes);
	free(c->heap);
	free(c->jobs);
	*c = (struct cluster){0};
}
