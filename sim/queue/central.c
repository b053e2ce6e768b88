/* SPDX-License-Identifier: GPL-2.0-or-later */
/* First come first served and EASY backfilling. Both place a job on the fullest nodes that fit. */
#include "sim/queue/central.h"

#include <assert.h>
#include <errno.h>

#include "common/cleanup.h"

/* The limit of jobs that have none. It is finite, so that they can still use spare CPUs. */
#define DEFAULT_LIMIT_MS ((int64_t)SWF_RUN_MAX_S * 1000)

/* A part on one of its nodes. */
struct running {
	int64_t limit_ms; /* the time by which the scheduler expects its end */
	uint32_t part;
	int node;
};

/* When and where the first waiting job will start at the latest. */
struct shadow {
	int64_t at_ms;
	int nodes; /* that have room for it then */
};

struct central {
	const struct workload *w;
	int64_t *end_ms;
	int64_t now_ms;
	int node_count;
	struct space *free, *then; /* of each node: now, and at the time of the shadow */
	struct running *running;   /* sorted by limit_ms */
	uint32_t running_count;
	uint32_t *waiting;
	uint32_t waiting_count;
};

static int nodes_of(const struct central *c, uint32_t part)
{
	return (int)c->w->parts[part].nodes;
}

static const struct need *need_of(const struct central *c, uint32_t part)
{
	return &c->w->parts[part].need;
}

static int64_t limit_ms(const struct central *c, const struct need *need)
{
	return c->now_ms + (need->limit_s ? need->limit_s * INT64_C(1000) : DEFAULT_LIMIT_MS);
}

static bool is_in_the_way(const struct central *c, const struct shadow *s, const struct need *need,
			  int node)
{
	const struct need *first = need_of(c, c->waiting[0]);

	return limit_ms(c, need) > s->at_ms && has_space(c->then[node], first) &&
	       !has_space(space_minus(c->then[node], need_space(need)), first);
}

/* Returns false unless @part fits now, and leaves the first job its nodes in @s, if there is one.
 */
static bool choose_nodes(const struct central *c, uint32_t part, const struct shadow *s,
			 bool is_chosen[SWF_NODES_MAX])
{
	const struct need *need = need_of(c, part);
	int spare = s ? s->nodes - nodes_of(c, c->waiting[0]) : 0;

	for (int left = nodes_of(c, part); left; left--) {
		int best = -1;

		for (int i = 0; i < c->node_count; i++) {
			if (is_chosen[i] || !has_space(c->free[i], need) ||
			    (s && !spare && is_in_the_way(c, s, need, i)))
				continue;
			if (best < 0 || c->free[i].cpus < c->free[best].cpus)
				best = i;
		}
		if (best < 0)
			return false;
		is_chosen[best] = true;
		spare -= s && is_in_the_way(c, s, need, best);
	}
	return true;
}

static void occupy(struct central *c, uint32_t part, int node, struct shadow *s)
{
	const struct need *need = need_of(c, part);
	const struct running r = {limit_ms(c, need), part, node};
	uint32_t at;

	if (s && r.limit_ms > s->at_ms) {
		s->nodes -= is_in_the_way(c, s, need, node);
		c->then[node] = space_minus(c->then[node], need_space(need));
	}
	c->free[node] = space_minus(c->free[node], need_space(need));
	for (at = c->running_count++; at && c->running[at - 1].limit_ms > r.limit_ms; at--)
		c->running[at] = c->running[at - 1];
	c->running[at] = r;
}

static bool try_start(struct central *c, uint32_t part, struct shadow *s)
{
	bool is_chosen[SWF_NODES_MAX] = {0};

	if (!choose_nodes(c, part, s, is_chosen))
		return false;
	for (int i = 0; i < c->node_count; i++)
		if (is_chosen[i])
			occupy(c, part, i, s);
	c->end_ms[part] = c->now_ms + c->w->parts[part].run_ms;
	return true;
}

static struct shadow find_shadow(struct central *c)
{
	const struct need *first = need_of(c, c->waiting[0]);
	const int nodes = nodes_of(c, c->waiting[0]);
	struct shadow s = {0};

	memcpy(c->then, c->free, (size_t)c->node_count * sizeof(*c->then));
	for (int i = 0; i < c->node_count; i++)
		s.nodes += has_space(c->then[i], first);
	for (uint32_t i = 0; i < c->running_count; i++) {
		const struct running *r = &c->running[i];
		struct space *then = &c->then[r->node];

		if (s.nodes >= nodes && r->limit_ms > s.at_ms)
			break;
		s.nodes -= has_space(*then, first);
		*then = space_plus(*then, need_space(need_of(c, r->part)));
		s.nodes += has_space(*then, first);
		s.at_ms = r->limit_ms;
	}
	assert(s.nodes >= nodes);
	return s;
}

static void backfill(struct central *c)
{
	struct shadow s = find_shadow(c);
	int64_t most_cpus = 0;
	uint32_t kept = 1;

	for (int i = 0; i < c->node_count; i++)
		most_cpus = MAX(most_cpus, c->free[i].cpus);
	for (uint32_t i = 1; i < c->waiting_count; i++)
		if (need_of(c, c->waiting[i])->cpus > most_cpus || !try_start(c, c->waiting[i], &s))
			c->waiting[kept++] = c->waiting[i];
	c->waiting_count = kept;
}

/* Goes on to the next end of a job, but at most to @until_ms. */
static void advance(struct central *c, int64_t until_ms)
{
	uint32_t kept = 0;

	c->now_ms = until_ms;
	for (uint32_t i = 0; i < c->running_count; i++)
		c->now_ms = MIN(c->now_ms, c->end_ms[c->running[i].part]);
	for (uint32_t i = 0; i < c->running_count; i++) {
		const struct running r = c->running[i];

		if (c->end_ms[r.part] > c->now_ms)
			c->running[kept++] = r;
		else
			c->free[r.node] =
				space_plus(c->free[r.node], need_space(need_of(c, r.part)));
	}
	c->running_count = kept;
}

static int simulate(const struct workload *w, uint32_t machines, bool backfills, struct outcome *o)
{
	_cleanup_free_ struct space *spaces = calloc(machines, 2 * sizeof(*spaces));
	_cleanup_free_ struct running *running =
		calloc(w->conf->nodes * (size_t)w->node.cpus, sizeof(*running));
	_cleanup_free_ uint32_t *waiting = calloc(w->count, sizeof(*waiting));
	struct central c = {
		.w = w,
		.end_ms = o->end_ms,
		.node_count = (int)machines,
		.free = spaces,
		.running = running,
		.waiting = waiting,
	};

	if (!spaces || !running || !waiting)
		return -ENOMEM;
	c.then = spaces + machines;
	for (uint32_t i = 0; i < w->conf->nodes; i++)
		c.free[i % machines] = space_plus(c.free[i % machines], w->node);
	for (uint32_t next = 0; next < w->count || c.waiting_count;) {
		advance(&c, next < w->count ? w->parts[next].submit_ms : INT64_MAX);
		while (next < w->count && w->parts[next].submit_ms <= c.now_ms)
			c.waiting[c.waiting_count++] = next++;
		while (c.waiting_count && try_start(&c, c.waiting[0], NULL)) {
			c.waiting++;
			c.waiting_count--;
		}
		if (backfills && c.waiting_count)
			backfill(&c);
	}
	return 0;
}

int central_fcfs(const struct workload *w, struct outcome *o)
{
	return simulate(w, w->conf->nodes, false, o);
}

int central_easy(const struct workload *w, struct outcome *o)
{
	return simulate(w, w->conf->nodes, true, o);
}

int central_easy_pooled(const struct workload *w, struct outcome *o)
{
	_cleanup_free_ struct part *parts = calloc(w->count, sizeof(*parts));
	struct workload pooled = *w;

	if (!parts)
		return -ENOMEM;
	for (uint32_t i = 0; i < w->count; i++) {
		struct part *p = &parts[i];

		*p = w->parts[i];
		p->need.cpus *= p->nodes;
		p->need.memory_mib =
			(uint32_t)MIN((uint64_t)p->need.memory_mib * p->nodes, UINT32_MAX);
		p->nodes = 1;
	}
	pooled.parts = parts;
	return simulate(&pooled, 1, true, o);
}
