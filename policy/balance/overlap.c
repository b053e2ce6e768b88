/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides how many moves may be under way at a time, and adds one to those. The limits follow the
 * CPUs and the free memory of both ends. Large moves overlap only on a network that one of them
 * cannot fill, because sharing a full link would only stop each job for longer.
 */
#include <sys/param.h>

#include "policy/balance/balance_priv.h"

#define MOVE_MIB 24u           /* what the worker and criu take at either end */
#define SMALL_MIB_MAX 1024u    /* of all moves together that may overlap on any network */
#define ORDERED_MOVES_LEAST 8u /* of a drain, expel or bring, if there are CPUs for them */
#define CPUS_PER_ORDERED_MOVE 8u
#define CPUS_PER_MOVE 16u /* likewise for large moves, and for those that only gain time */
/* A move of this size shows the speed of the network, and a gigabit cannot reach that rate. */
#define TELLING_MIB 256u
#define FAST_MIB_PER_S 250u

static uint32_t sparing_moves(const struct node_facts *n)
{
	return MIN(1 + n->cpus / 1000 / CPUS_PER_MOVE, BALANCE_MOVES_MAX);
}

uint32_t balance_moves_at_once(const struct node_facts *self, bool in_parallel)
{
	const uint32_t cpus = self->cpus / 1000;

	if (!in_parallel)
		return sparing_moves(self);
	if (cpus < ORDERED_MOVES_LEAST * CPUS_PER_ORDERED_MOVE)
		return MIN(2 + cpus, ORDERED_MOVES_LEAST);
	return MIN(cpus / CPUS_PER_ORDERED_MOVE, BALANCE_MOVES_MAX);
}

/* Like TCP's window, the number grows by one while moves stay fast, and else halves. */
void overlap_learn(struct balance *b, uint32_t took_ms, uint32_t memory_mib)
{
	if (memory_mib < TELLING_MIB)
		return;
	if ((uint64_t)memory_mib * 1000 >= (uint64_t)took_ms * FAST_MIB_PER_S)
		b->large_moves = MIN(b->large_moves + 1, BALANCE_MOVES_MAX);
	else
		b->large_moves = MAX(b->large_moves / 2, 1);
}

/* Either end may hold a job's images beside the job, and the other programs need memory too. */
bool balance_can_overlap(const struct balance *b, const struct node_facts *n, size_t count,
			 uint64_t mib)
{
	if (mib > SMALL_MIB_MAX && count > MIN(b->large_moves, sparing_moves(n)))
		return false;
	return count <= balance_moves_at_once(n, true) && !(n->flags & NODE_MEMORY_LOW) &&
	       2 * (mib + count * MOVE_MIB) <= n->mem_free;
}

static bool can_target_overlap(const struct balance *b, const struct balance_view *v,
			       const struct balance_decision *d)
{
	uint64_t mib = d->memory;
	size_t count = 1;

	for (size_t i = 0; i < b->pending_count; i++) {
		if (b->pending[i].node != d->to)
			continue;
		count++;
		mib += b->pending[i].memory;
	}
	for (size_t i = 0; count > 1 && i < v->node_count; i++)
		if (v->nodes[i].node == d->to)
			return balance_can_overlap(b, &v->nodes[i], count, mib);
	return true;
}

static bool decide_next(struct balance *b, const struct balance_view *v,
			struct balance_decision *ret)
{
	survey_make(b, v, SURVEY_LEAVING);
	if (leave_is_drained(v))
		return decide_drain(b, v, ret);
	if (v->expel || (v->self->flags & NODE_OWNER_BUSY))
		return v->in_parallel && decide_owner(b, v, ret);
	/* A move for memory goes alone, so the others must come to an end. */
	return !decide_memory(b, v, ret) && decide_load(b, v, ret);
}

bool decide_further(struct balance *b, const struct balance_view *v, uint64_t moving_mib,
		    struct balance_decision *ret)
{
	const size_t count = b->pending_count + 1;
	struct balance_decision d = *ret;

	if (count > balance_moves_at_once(v->self, v->in_parallel) ||
	    !balance_can_overlap(b, v->self, count, moving_mib) || !decide_next(b, v, &d) ||
	    !balance_can_overlap(b, v->self, count, moving_mib + d.memory) ||
	    !can_target_overlap(b, v, &d))
		return false;
	*ret = d;
	return true;
}
