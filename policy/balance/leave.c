/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves that empty a node (drain) or free it for its owner. balance_decide() tries them before
 * moves for load. If an administrator or the owner ordered the move, only a user's lock holds a
 * job. Also explains why a job that must leave cannot.
 */
#include <math.h>

#include "policy/balance/balance_priv.h"

/* Guests stay while the owner's own work is below this many 1/1000 tasks. */
#define OWNER_WORK 200.0

/* Like pick_why(), but a home may use its memory reserve to take its own job back. */
static enum balance_why why_not_home(struct balance *b, const struct target *t,
				     const struct job_facts *j)
{
	struct target roomy = *t;

	roomy.room += node_reserve(b, t->facts);
	return pick_why(b, &roomy, j, PICK_LEAVE);
}

static struct pick pick_home(struct balance *b, const struct job_facts *j)
{
	struct survey *s = b->survey;

	for (size_t i = 0; i < s->count; i++) {
		struct target *t = &s->nodes[i];

		if (t->facts->node != j->home)
			continue;
		if (why_not_home(b, t, j) == BALANCE_WHY_NONE)
			return (struct pick){t, target_cost(s, t, j)};
	}
	return (struct pick){0};
}

/*
 * Picks the job with the shortest move: it is safe soonest, and the resources it frees help the
 * others.
 */
static bool pick_first_to_leave(struct balance *b, const struct balance_view *v, bool guests_only,
				bool forced, struct balance_decision *ret)
{
	const uint32_t held = forced ? HELD_ALWAYS : HELD_UNLESS_FORCED;
	uint32_t soonest = UINT32_MAX;
	bool found = false;

	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];
		struct pick p;

		if ((j->flags & held) || (guests_only && j->home == v->self->node))
			continue;
		if (found && history_move_ms(b, j) >= soonest)
			continue;
		if (history_is_pending(b, j->job))
			continue;
		p = pick_target(b, &b->random, j, PICK_LEAVE, (double)INFINITY);
		if (!p.target)
			p = pick_home(b, j);
		if (!p.target)
			continue;
		soonest = history_move_ms(b, j);
		decision_fill(b, j, &p, ret);
		found = true;
	}
	return found;
}

/* Returns true if the owner's own work waits for a CPU that guests use. */
static bool is_owner_waiting(const struct balance *b, const struct balance_view *v)
{
	double tasks = b->survey->here.cost.tasks * 1000, guests = 0;

	for (size_t i = 0; i < v->job_count; i++)
		if (v->jobs[i].home != v->self->node && !(v->jobs[i].flags & JOB_MOVING))
			guests += v->jobs[i].demand;
	return guests > 0 && tasks > v->self->cpus && tasks - guests > OWNER_WORK;
}

bool leave_is_drained(const struct balance_view *v)
{
	return v->drain || (v->self->flags & NODE_DRAINING);
}

static bool is_needed_by_owner(const struct balance *b, const struct balance_view *v)
{
	return v->expel || ((v->self->flags & NODE_OWNER_BUSY) && is_owner_waiting(b, v));
}

bool decide_drain(struct balance *b, const struct balance_view *v, struct balance_decision *ret)
{
	ret->reason = BALANCE_DRAIN;
	if (pick_first_to_leave(b, v, false, true, ret))
		return true;
	ret->reason = BALANCE_STAYS_NOWHERE;
	return false;
}

bool decide_owner(struct balance *b, const struct balance_view *v, struct balance_decision *ret)
{
	if (!is_needed_by_owner(b, v))
		return false;
	ret->reason = BALANCE_OWNER;
	if (pick_first_to_leave(b, v, true, v->expel, ret))
		return true;
	ret->reason = BALANCE_NOTHING;
	return false;
}

/* Returns true if @r pins the job, as opposed to saying that no other node is better. */
static bool is_hold(enum balance_reason r)
{
	return r == BALANCE_STAYS_LOCKED || r == BALANCE_STAYS_BUSY || r == BALANCE_STAYS_UNMOVABLE;
}

bool leave_explain(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		   struct balance_decision *ret)
{
	struct balance_view alone = *v;
	const bool drain = leave_is_drained(v), forced = drain || v->expel;

	if (!drain && (j->home == v->self->node || !is_needed_by_owner(b, v)))
		return false;
	alone.jobs = j;
	alone.job_count = 1;
	ret->reason = drain ? BALANCE_DRAIN : BALANCE_OWNER;
	if (pick_first_to_leave(b, &alone, !drain, forced, ret))
		return true;
	load_explain(b, v, j, ret);
	ret->to = v->self->node;
	if (!is_hold(ret->reason) && (forced || ret->reason != BALANCE_STAYS_LISTENS))
		ret->reason = BALANCE_STAYS_NOWHERE;
	return true;
}

enum balance_why balance_why_stays(struct balance *b, const struct balance_view *v,
				   const struct job_facts *j, const struct node_facts *n)
{
	struct balance_view one = *v;
	const struct target *t = b->survey->nodes;

	one.nodes = n;
	one.node_count = 1;
	history_expire(b, v->now_ms);
	survey_make(b, &one, SURVEY_LEAVING);
	if (!b->survey->count)
		return BALANCE_WHY_DRAINED;
	return n->node == j->home ? why_not_home(b, t, j) : pick_why(b, t, j, PICK_LEAVE);
}
