/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The classic rule of MOSIX, as a policy of mosix-sim. A node finds the peer whose load plus 1.30
 * times the job's load is least. If that sum is below its own load, it sends its second-busiest
 * process there. A memory shortage takes precedence.
 *
 * Sources: Barak, Guday, Wheeler, "The MOSIX Distributed Operating System"; Barak & Braverman,
 * "Memory ushering in a scalable computing cluster".
 */
#include <math.h>

#include "sim/policies/chooser.h"

#define JOB_FACTOR 1.30
#define RESIDENCY_MS 1000u
#define MEMORY_RESERVE 0.05 /* share of memory to keep free */

static double memory_reserve(double memory)
{
	return MEMORY_RESERVE * memory;
}

/* ------------------------------------------------------------------ memory */

/* Returns the smallest job whose leaving ends the shortage, or else the largest job. */
static const struct job_facts *job_to_usher(const struct sim_view *v, double wanted)
{
	const struct job_facts *best = NULL;

	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];
		bool enough = j->memory >= wanted, had = best && best->memory >= wanted;

		if (!best || (enough && (!had || j->memory < best->memory)) ||
		    (!enough && !had && j->memory > best->memory))
			best = j;
	}
	return best;
}

static bool move_for_memory(struct sim *s, uint32_t node, const struct sim_view *v,
			    struct sim_move *ret)
{
	double free = v->self.mem_free, least = memory_reserve(v->self.mem_total);
	double over = s->c.nodes[node].memory_used + s->c.nodes[node].memory_reserved -
		      s->c.nodes[node].memory;
	const struct job_facts *j;
	uint32_t count, best = 0;
	struct choice *c;

	if (free >= least)
		return false;
	j = job_to_usher(v, least - free + fmax(over, 0));
	c = chooser_list(s, node, &count);
	for (uint32_t i = 1; i < count; i++)
		if (c[i].free - j->memory >= memory_reserve(c[i].memory) &&
		    (!best || c[i].free > c[best].free))
			best = i;
	if (!best || j->memory == 0)
		return false;
	*ret = (struct sim_move){(uint32_t)j->job - 1, c[best].node, 0, false};
	return true;
}

/* ------------------------------------------------------------------ load */

static bool is_busier(const struct job_facts *a, const struct job_facts *b)
{
	return a->used > b->used || (a->used == b->used && a->age_ms > b->age_ms);
}

static const struct job_facts *second_busiest(const struct sim_view *v)
{
	const struct job_facts *first = NULL, *second = NULL;

	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];

		if (j->here_ms < RESIDENCY_MS)
			continue;
		if (!first || is_busier(j, first)) {
			second = first;
			first = j;
		} else if (!second || is_busier(j, second)) {
			second = j;
		}
	}
	return second ? second : first;
}

/* Returns true if a move to @c can help. If every process has a CPU, only a faster CPU does. */
static bool can_gain(const struct sim_view *v, const struct choice *c)
{
	return v->self.runnable > v->self.cpus || c->speed > v->self.speed / (double)SPEED_STANDARD;
}

static bool move_for_load(struct sim *s, uint32_t node, const struct sim_view *v,
			  struct sim_move *ret)
{
	double local = load_index(&v->self), least = local;
	const struct job_facts *j = second_busiest(v);
	uint32_t count, best = 0;
	struct choice *c;

	if (!j)
		return false;
	c = chooser_list(s, node, &count);
	for (uint32_t i = 1; i < count; i++) {
		double load = choice_load(&c[i], JOB_FACTOR * j->demand / 1000);

		if (load >= least || !can_gain(v, &c[i]) ||
		    c[i].free - j->memory < memory_reserve(c[i].memory))
			continue;
		least = load;
		best = i;
	}
	if (!best)
		return false;
	*ret = (struct sim_move){(uint32_t)j->job - 1, c[best].node, 0, true};
	return true;
}

static bool mosix_decide(struct sim *s, uint32_t node, struct sim_move *ret)
{
	struct sim_view v;

	if (!sim_view(s, node, VIEW_ALL, &v) || !v.job_count)
		return false;
	if (!move_for_memory(s, node, &v, ret) && !move_for_load(s, node, &v, ret))
		return false;
	chooser_sent(s, node, ret->to, job_memory(&s->c, ret->job));
	return true;
}

/* ------------------------------------------------------------------ starts */

/* Places like "mosrun -b": on the least loaded node that has enough memory. */
static uint32_t place_best(struct sim *s, uint32_t home, uint32_t job)
{
	uint32_t count, best = 0;
	struct choice *c = chooser_list(s, home, &count);
	double memory = known_memory(s, job), least = HUGE_VAL;

	for (uint32_t i = 0; i < count; i++) {
		double load = choice_load(&c[i], 1);

		if (load >= least || c[i].free - memory < memory_reserve(c[i].memory))
			continue;
		least = load;
		best = i;
	}
	chooser_sent(s, home, c[best].node, memory);
	return c[best].node;
}

const struct sim_policy policy_mosix = {
	.name = "mosix",
	.help = "the classic rule: jobs start at home and move to less loaded nodes",
	.init = chooser_init,
	.done = chooser_done,
	.place = policy_place_home,
	.decide = mosix_decide,
};

const struct sim_policy policy_mosix_best = {
	.name = "mosix-best",
	.help = "the same, but jobs start on the node that seems best (mosrun -b)",
	.init = chooser_init,
	.done = chooser_done,
	.place = place_best,
	.decide = mosix_decide,
};
