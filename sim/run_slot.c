/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The periodic work of simulated nodes: they sample, gossip and decide. Also records the statistics
 * of memory, load and gossip. The event loop in run.c calls run_slot() every tenth of a second.
 */
#include "sim/run.h"

#include <math.h>
#include <stdlib.h>

/* Only small clusters are searched for a placement of all jobs; larger ones try single moves. */
#define FIT_JOBS_MAX 2000u
#define FIT_NODES_MAX 200u

/* ------------------------------------------------------------------ memory */

static int compare_sizes_descending(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return x > y ? -1 : x < y;
}

/*
 * Returns true if best-fit, largest job first, places all jobs. It may miss a possible placement.
 */
static bool can_fit_all_jobs(const struct sim *s)
{
	double jobs[FIT_JOBS_MAX], room[FIT_NODES_MAX];
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->c.count; i++) {
		const struct sim_node *n = &s->c.nodes[i];

		room[i] = n->alive ? n->memory : 0;
		for (uint32_t k = 0; k < n->count; k++) {
			if (count == FIT_JOBS_MAX)
				return false;
			jobs[count++] = job_memory(&s->c, n->jobs[k]);
		}
	}
	for (uint32_t k = 0; k < s->transit_count && count < FIT_JOBS_MAX; k++)
		jobs[count++] = job_memory(&s->c, s->transit[k].job);
	qsort(jobs, count, sizeof(*jobs), compare_sizes_descending);
	for (uint32_t k = 0; k < count; k++) {
		uint32_t best = SIM_NOWHERE;

		for (uint32_t i = 0; i < s->c.count; i++)
			if (room[i] >= jobs[k] && (best == SIM_NOWHERE || room[i] < room[best]))
				best = i;
		if (best == SIM_NOWHERE)
			return false;
		room[best] -= jobs[k];
	}
	return true;
}

/* Returns true if moving a single job would end the memory overload of @full. */
static bool can_relieve_by_one_move(const struct sim *s, const struct sim_node *full)
{
	double excess = full->memory_used + full->memory_reserved - full->memory, room = 0;

	for (uint32_t i = 0; i < s->c.count; i++) {
		const struct sim_node *n = &s->c.nodes[i];

		if (n != full && n->alive)
			room = fmax(room, n->memory - n->memory_used - n->memory_reserved);
	}
	for (uint32_t k = 0; k < full->count; k++) {
		double size = job_memory(&s->c, full->jobs[k]);

		if (size >= excess && size <= room)
			return true;
	}
	return false;
}

void run_check_memory(struct sim *s, uint32_t node, bool was_full, bool was_oom)
{
	const struct sim_node *n = &s->c.nodes[node];

	s->result->ooms += n->oom && !was_oom;
	if (!n->full || was_full)
		return;
	s->result->overloads++;
	s->result->avoidable_overloads += can_relieve_by_one_move(s, n) ||
					  (s->c.count <= FIT_NODES_MAX && can_fit_all_jobs(s));
}

/* ------------------------------------------------------------------ sampling */

static void sample_jobs(struct sim *s, const struct sim_node *n)
{
	uint32_t used = (uint32_t)(1000 * fmin(1, n->cpus / fmax(n->count, 1)));

	for (uint32_t i = 0; i < n->count; i++) {
		struct sim_job *j = &s->c.jobs[n->jobs[i]];

		j->demand = (uint16_t)load_smooth_demand(j->demand, 1000);
		j->used = (uint16_t)load_smooth_used(j->used, used);
	}
}

static void sample_node(struct sim *s, uint32_t node)
{
	struct sim_node *n = &s->c.nodes[node];
	bool full = n->full, oom = n->oom;
	double runnable = 1000.0 * (n->count + n->incoming);
	struct node_facts f;

	if (s->conf->noise > 0)
		runnable *= 1 + s->conf->noise * (2 * random_unit(&s->noise) - 1);
	cluster_update_memory(&s->c, node, s->now_us);
	run_check_memory(s, node, full, oom);
	s->result->full_seconds += n->full;
	sample_jobs(s, n);
	load_sample(&n->views, (uint32_t)runnable);
	sim_self_facts(s, node, &f);
	f.runnable =
		s->policy->reported_tasks ? s->policy->reported_tasks(s, node) : n->views.exporting;
	s->know_ops->set_facts(s->know, node, &f);
}

void run_decide(struct sim *s, uint32_t node)
{
	const uint32_t most = s->policy->moves_at_once ? s->policy->moves_at_once(s, node) : 1;
	struct sim_move m;

	if (!s->policy->decide || !s->c.nodes[node].count)
		return;
	for (uint32_t n = s->outgoing[node]; n < most && s->policy->decide(s, node, &m); n++)
		run_move(s, node, &m);
}

/* ------------------------------------------------------------------ curves */

static int64_t point_every(const struct sim *s)
{
	int64_t span = (int64_t)(s->conf->hours * 3600 / RESULT_POINTS * 1.5);

	return span < 1 ? 1 : span;
}

static void note_load(struct sim *s)
{
	double sum = 0, squares = 0, most = 0, seconds = (double)s->now_us / 1e6;
	struct result *r = s->result;
	uint32_t count = 0;

	if (r->point_count == RESULT_POINTS)
		return;
	for (uint32_t i = 0; i < s->c.count; i++) {
		const struct sim_node *n = &s->c.nodes[i];
		double load = n->count / (n->cpus * n->speed);

		if (!n->alive)
			continue;
		sum += load;
		squares += load * load;
		most = fmax(most, load);
		count++;
	}
	r->points[r->point_count++] = (struct result_point){
		(float)seconds, (float)(sum / count),
		(float)sqrt(fmax(squares / count - sum * sum / count / count, 0)), (float)most};
}

/* Samples the ages of entries on some of the nodes, once gossip has had a minute to settle. */
static void note_ages(struct sim *s, int64_t second)
{
	uint32_t step = s->c.count > 64 ? s->c.count / 64 : 1;

	if (second < 60 || second % 7)
		return;
	for (uint32_t i = (uint32_t)(second / 7) % step; i < s->c.count; i += step)
		if (s->c.nodes[i].alive)
			s->know_ops->record_ages(s->know, i);
}

/* ------------------------------------------------------------------ slot */

void run_slot(struct sim *s)
{
	uint32_t phase = (uint32_t)(s->slot % SLOTS), other = (phase + STEP_SLOTS) % SLOTS;

	s->know_ops->deliver_until(s->know, s->now_us);
	if (!phase && (s->now_us / 1000000) % point_every(s) == 0)
		note_load(s);
	if (!phase)
		note_ages(s, s->now_us / 1000000);
	for (uint32_t i = s->order_first[phase]; i < s->order_first[phase + 1]; i++) {
		uint32_t node = s->order[i];

		if (!s->c.nodes[node].alive)
			continue;
		sample_node(s, node);
		s->know_ops->step(s->know, node);
		run_decide(s, node);
	}
	for (uint32_t i = s->order_first[other]; i < s->order_first[other + 1]; i++)
		if (s->c.nodes[s->order[i]].alive)
			s->know_ops->step(s->know, s->order[i]);
}
