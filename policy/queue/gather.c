/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gaps before a large job, and the choice of holders that make way for it. */
#include "policy/queue/gather.h"

#include <stdlib.h>

#include "policy/random.h"

#define SETTLE_MS 5000u /* a holder that has just come does not move on */
#define EVICTION_MIB 64 /* the fixed cost of a move or of parking, as memory to copy */

struct space holder_space(const struct holder *h)
{
	return (struct space){h->need.cpus ? h->need.cpus : busy_cpus(h->demand),
			      MAX(h->need.memory_mib, h->memory_mib)};
}

static int compare_releases(const void *a, const void *b)
{
	return COMPARE(((const struct release *)a)->in_s, ((const struct release *)b)->in_s);
}

struct gap gather_gap(const struct need *need, struct space free, struct release *releases,
		      size_t count)
{
	struct space then = free;

	if (count)
		qsort(releases, count, sizeof(*releases), compare_releases);
	for (size_t i = 0; i < count && releases[i].in_s != GATHER_NEVER; i++) {
		then = space_plus(then, releases[i].space);
		if (has_space(then, need))
			return (struct gap){releases[i].in_s, space_minus(then, need_space(need))};
	}
	return (struct gap){GATHER_NEVER, space_minus(free, need_space(need))};
}

/* Returns a node that has room for @h besides the moves in @plan, or 0. */
static uint32_t find_target(const struct eviction_query *q, const struct evictions *plan,
			    const struct holder *h)
{
	const struct room_view *v = q->view;
	const struct space space = holder_space(h);

	for (size_t i = 0; i < v->node_count; i++) {
		const struct node_facts *n = &v->nodes[(i + q->failures / 2) % v->node_count];
		struct space left = space_minus(idle_space(n), space);

		if (left.cpus < 0 || n->node == v->self->node ||
		    (n->flags & (NODE_NO_MOVES | NODE_MEMORY_LOW | NODE_OWNER_BUSY)) ||
		    !is_open_to(n, (uint32_t)(h->job >> 32), &h->need))
			continue;
		/* A job that sleeps may hold a CPU all the same. */
		left.cpus = MIN(left.cpus, whole_cpus(n) - n->jobs - space.cpus);
		for (size_t k = 0; k < plan->count; k++)
			if (plan->list[k].target == n->node)
				left = space_minus(left, plan->list[k].space);
		if (left.cpus >= 0 && left.mib >= UNDECLARED_MIB)
			return n->node;
	}
	return 0;
}

static bool is_candidate(const struct eviction_query *q, const struct holder *h)
{
	if (h->is_leaving)
		return false;
	if (q->parks)
		return h->can_park && h->need.cpus && is_more_urgent(q->need, &h->need);
	/* Where an equally large holder fits, the waiting job can start itself. */
	if (holder_space(h).cpus >= q->need->cpus && holder_space(h).mib >= q->need->memory_mib)
		return false;
	return h->can_move && h->here_ms >= SETTLE_MS;
}

static bool is_planned(const struct evictions *plan, const struct holder *h)
{
	for (size_t i = 0; i < plan->count; i++)
		if (plan->list[i].holder == h->job)
			return true;
	return false;
}

/* Returns the share of the missing room that @h would free, divided by the cost. */
static double worth(const struct eviction_query *q, struct space free, const struct holder *h)
{
	const struct space missing = space_minus(need_space(q->need), free), has = holder_space(h);
	struct random random;
	double share = 0;

	if (q->need->cpus && missing.cpus > 0)
		share += fmin(1, (double)has.cpus / (double)missing.cpus);
	if (missing.mib > 0)
		share += fmin(1, (double)has.mib / (double)missing.mib);
	if (q->failures < 2)
		return share / ((double)h->memory_mib + EVICTION_MIB);
	/* The cheapest holder seems unable to leave. */
	random_seed(&random, h->job * q->failures);
	return share * (1 - random_unit(&random));
}

/* Returns the best holder to add to @plan, or holder 0. */
static struct eviction choose(const struct eviction_query *q, const struct evictions *plan,
			      struct space free)
{
	/* Parking a holder that is more urgent than another would make it park that one in turn. */
	const bool by_urgency = q->parks && q->failures < 2;
	const struct holder *best = NULL;
	struct eviction choice = {0};

	for (size_t i = 0; i < q->view->holder_count; i++) {
		const struct holder *h = &q->view->holders[i];
		uint32_t target;

		if (!is_candidate(q, h) || worth(q, free, h) <= 0)
			continue;
		if (best && by_urgency && is_more_urgent(&h->need, &best->need))
			continue;
		if (best && !(by_urgency && is_more_urgent(&best->need, &h->need)) &&
		    worth(q, free, h) <= worth(q, free, best))
			continue;
		if (is_planned(plan, h))
			continue;
		target = q->parks ? 0 : find_target(q, plan, h);
		if (!q->parks && !target)
			continue;
		best = h;
		choice = (struct eviction){h->job, target, holder_space(h)};
	}
	return choice;
}

bool gather_evictions(const struct eviction_query *q, struct evictions *plan)
{
	struct space free = q->free;

	plan->count = 0;
	while (!has_space(free, q->need)) {
		const struct eviction e = choose(q, plan, free);

		if (!e.holder || plan->count == EVICTIONS_MAX) {
			plan->count = 0;
			return false;
		}
		plan->list[plan->count++] = e;
		free = space_plus(free, e.space);
	}
	/* A later, larger choice can make an earlier one needless. */
	for (size_t i = plan->count; i-- > 0;) {
		const struct space without = space_minus(free, plan->list[i].space);

		if (has_space(without, q->need)) {
			free = without;
			plan->list[i] = plan->list[--plan->count];
		}
	}
	return true;
}
