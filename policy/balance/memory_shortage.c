/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Memory ushering, which balance_decide() tries right after a drain. When memory runs out, the job
 * whose move ends the shortage most cheaply leaves in time, for a node that stays above its own
 * threshold.
 *
 * Source: Barak & Braverman, "Memory ushering in a scalable computing cluster".
 */
#include <math.h>

#include "policy/balance/balance_priv.h"

/* Seconds until the next decision, plus the lag of the memory samples. */
#define MARGIN 2.0
/* Seconds for which a move should end the shortage. */
#define AHEAD 30.0

struct pressure {
	double room;     /* MiB above the reserve; negative: below it */
	double promised; /* MiB of room that jobs' hints claim */
	double growth;   /* MiB/s of all jobs */
};

/*
 * Returns true if @j may be ushered. A frozen job may: it stays frozen there and frees memory here.
 */
static bool can_usher(const struct job_facts *j)
{
	return !(j->flags & (JOB_LOCKED | JOB_MOVING | JOB_UNMOVABLE | JOB_STAYS)) && j->memory;
}

static struct pressure pressure_here(const struct balance *b, const struct balance_view *v)
{
	struct pressure p = {
		.room = b->survey->here.room + b->survey->promised,
		.promised = b->survey->promised,
	};

	/* Pressure can show a shortage before the free memory does. */
	if (v->self->flags & NODE_MEMORY_LOW)
		p.room = fmin(p.room, node_reserve(b, v->self) / -2.0);
	for (size_t i = 0; i < v->job_count; i++)
		p.growth += v->jobs[i].growth;
	return p;
}

/*
 * Returns the room that counts for @j. Unused hints count only against jobs that have one: no other
 * job must leave for memory that was merely announced.
 */
static double room_for(const struct pressure *p, const struct job_facts *j)
{
	return job_is_below_hint(j) ? p->room - p->promised : p->room;
}

/* Returns the MiB above the reserve in @seconds, if @j leaves. */
static double room_without(const struct pressure *p, const struct job_facts *j, double seconds)
{
	return room_for(p, j) + job_memory_needed(j) - j->swapped -
	       (p->growth - j->growth) * seconds;
}

/*
 * Rates the leaving of @j; higher is better. Jobs that end the shortage alone come first, ordered
 * by the cost of their move. The others follow, ordered by relief per cost.
 */
static double usher_merit(const struct balance *b, const struct pressure *p,
			  const struct job_facts *j)
{
	double seconds = history_move_ms(b, j) / 1000.0;

	if (room_without(p, j, AHEAD) >= 0)
		return 1e9 / (1 + seconds);
	return (j->memory - j->swapped + j->growth * AHEAD) / (1 + seconds);
}

/* Returns true if @j must start to leave now to be gone before memory runs out. */
static bool is_time_to_leave(const struct balance *b, const struct pressure *p,
			     const struct job_facts *j)
{
	return room_for(p, j) < p->growth * (history_move_ms(b, j) / 1000.0 + MARGIN);
}

/* Picks a target for @j. @ret_memory gets the MiB that the job needs there. */
static struct pick pick_usher_target(struct balance *b, const struct pressure *now,
				     const struct job_facts *j, uint32_t *ret_memory)
{
	struct pick p = pick_target(b, &b->random, j, PICK_GROW, (double)INFINITY);

	*ret_memory = job_memory_needed(j);
	/* While only a hint is unmet, do not move to a node that cannot meet it either. */
	if (p.target || (job_is_below_hint(j) && now->room >= 0))
		return p;
	*ret_memory = j->memory;
	return pick_target(b, &b->random, j, PICK_MEMORY, (double)INFINITY);
}

bool decide_memory(struct balance *b, const struct balance_view *v, struct balance_decision *ret)
{
	struct pressure p = pressure_here(b, v);
	double best = 0;

	if (!v->self->mem_total || (p.room >= p.promised && p.growth <= 0))
		return false;
	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];
		uint32_t memory;
		struct pick to;

		if (!can_usher(j) || !is_time_to_leave(b, &p, j) || usher_merit(b, &p, j) <= best)
			continue;
		to = pick_usher_target(b, &p, j, &memory);
		if (!to.target)
			continue;
		best = usher_merit(b, &p, j);
		ret->reason = BALANCE_MEMORY;
		decision_fill(b, j, &to, ret);
		ret->memory = memory;
	}
	return best > 0;
}
