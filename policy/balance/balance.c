/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The balancer of one node: its set-up, and the order in which it tries the reasons for a move
 * (drain, memory, owner, load). See balance.h.
 */
#include <math.h>
#include <stdlib.h>

#include "common/array.h"
#include "policy/balance/balance_priv.h"

void balance_config_init(struct balance_config *c, uint32_t self)
{
	*c = (struct balance_config){
		.self = self,
		.hysteresis = 0.3,
		.residency_ms = 1000,
		.near_load = 5,
	};
}

struct balance *balance_new(const struct balance_config *c, uint64_t seed, struct balance *with)
{
	struct balance *b = calloc(1, sizeof(*b));

	if (!b)
		return NULL;
	b->borrowed = with != NULL;
	b->survey = with ? with->survey : calloc(1, sizeof(*b->survey));
	if (!b->survey || ARRAY_RESERVE(b->debits, b->debit_capacity, 1) < 0)
		return balance_free(b);
	b->config = *c;
	b->move_cost = (struct move_cost){.fixed_ms = 150, .per_mib_ms = 2};
	b->large_moves = 1;
	random_seed(&b->random, seed);
	return b;
}

struct balance *balance_free(struct balance *b)
{
	if (!b)
		return NULL;
	if (!b->borrowed)
		free(b->survey);
	free(b->debits);
	free(b);
	return NULL;
}

void balance_configure(struct balance *b, const struct balance_config *c)
{
	b->config = *c;
}

/*
 * Returns false if no job can have a reason to leave. That is the usual case, so it avoids a
 * survey.
 */
static bool is_worth_a_survey(const struct balance *b, const struct balance_view *v)
{
	const struct node_facts *n = v->self;

	if (v->drain || v->expel ||
	    (n->flags & (NODE_OWNER_BUSY | NODE_MEMORY_LOW | NODE_DRAINING)))
		return true;
	if (n->mem_total && n->mem_free < 2 * node_reserve(b, n))
		return true;
	for (size_t i = 0; i < v->job_count; i++)
		if (v->jobs[i].growth || can_move_for_load(b, v, &v->jobs[i]))
			return true;
	return false;
}

/*
 * Tries the reasons for a move in order: those that force it come before those that only gain time.
 */
static bool decide_move(struct balance *b, const struct balance_view *v,
			struct balance_decision *ret)
{
	const uint64_t moving_mib = history_prune_pending(b, v);

	*ret = (struct balance_decision){.to = v->self->node};
	if (v->job_count == 0)
		return false;
	if (v->self->flags & NODE_NO_MOVES) {
		ret->reason = BALANCE_STAYS_UNMOVABLE;
		return false;
	}
	if (b->pending_count) {
		if (decide_further(b, v, moving_mib, ret))
			return true;
		ret->reason = BALANCE_STAYS_BUSY;
		return false;
	}
	if (!is_worth_a_survey(b, v))
		return false;
	survey_make(b, v, SURVEY_LEAVING);
	if (leave_is_drained(v))
		return decide_drain(b, v, ret);
	return decide_memory(b, v, ret) || decide_owner(b, v, ret) || decide_load(b, v, ret);
}

bool balance_decide(struct balance *b, const struct balance_view *v, struct balance_decision *ret)
{
	history_expire(b, v->now_ms);
	survey_note_sample(b, v);
	if (!decide_move(b, v, ret))
		return false;
	for (size_t i = 0; i < v->job_count; i++)
		if (v->jobs[i].job == ret->job)
			history_begin_move(b, v->now_ms, &v->jobs[i], ret);
	return true;
}

bool balance_make_room(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		       uint32_t to, struct balance_decision *ret)
{
	struct job_facts bound = *j;
	struct pick p;

	if ((j->flags & HELD_UNLESS_FORCED) || v->off || (v->self->flags & NODE_NO_MOVES) ||
	    !job_allows_node(j, to))
		return false;
	bound.allowed = &to;
	bound.allowed_count = 1;
	history_expire(b, v->now_ms);
	survey_make(b, v, SURVEY_LEAVING);
	p = pick_target(b, &b->random, &bound, PICK_MEMORY, (double)INFINITY);
	if (!p.target)
		return false;
	*ret = (struct balance_decision){.reason = BALANCE_ROOM};
	decision_fill(b, j, &p, ret);
	history_begin_move(b, v->now_ms, j, ret);
	return true;
}

void balance_explain(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		     struct balance_decision *ret)
{
	struct random chance = b->random;
	bool goes = decide_move(b, v, ret);

	if (!goes || ret->job != j->job) {
		enum balance_reason r = ret->reason;

		survey_make(b, v, SURVEY_LEAVING);
		if (!leave_explain(b, v, j, ret))
			load_explain(b, v, j, ret);
		/* The job would move, but another job moves first. */
		if (ret->to != v->self->node && (goes || r == BALANCE_STAYS_BUSY)) {
			ret->reason = BALANCE_STAYS_BUSY;
			ret->to = v->self->node;
		}
	}
	b->random = chance;
}
