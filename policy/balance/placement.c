/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The balancer's decisions about arriving jobs: where a new job starts (at its home), and whether a
 * node accepts a job that another node sends (at the target). Also computes the load that a node
 * reports to others (balance_exported()).
 */
#include <math.h>

#include "policy/balance/balance_priv.h"
#include "policy/balance/load.h"

/* Another node must be cheaper by this share, because the job's files and its user are at home. */
#define HOME_BONUS 0.05

/*
 * A node may exceed the claimed load by this share of a job, because load outside jobs varies by
 * that much. More slack would let a second job in.
 */
#define SLACK 0.25
/* A running job with less demand is welcome under any load, such as that of a drain's moves. */
#define IDLE_DEMAND 50
/* Extra load that the last try tolerates, because the job has to run somewhere. */
#define CLAIM_LAST (LOAD_STANDARD / 2)
/* If the job cannot run at home, this many final tries tolerate any load. */
#define TRIES_ANYWHERE 3u

uint32_t balance_claim(const struct balance_decision *d, uint32_t refused)
{
	if (d->cost_here <= 0 && refused + TRIES_ANYWHERE >= PLACE_TRIES)
		return UINT32_MAX;
	return d->load_there + (refused + 1 < PLACE_TRIES ? 0 : CLAIM_LAST);
}

static uint32_t target_load(const struct target *t)
{
	return load_index_with(t->facts,
			       (int64_t)(t->cost.tasks * 1000) - (int64_t)t->facts->runnable);
}

static void place_at(struct balance *b, const struct job_facts *j, const struct target *t,
		     enum balance_reason reason, struct balance_decision *ret)
{
	ret->reason = reason;
	ret->to = t->facts->node;
	ret->load_there = target_load(t);
	ret->one_way = target_is_one_way(b->survey, t);
	history_debit(b, b->survey->view->now_ms, j, ret->to, 0);
}

/*
 * Places @j at home unless another node is clearly cheaper. @home is the cost at home; infinite if
 * home is ruled out.
 */
static void place_best(struct balance *b, const struct job_facts *j, double home,
		       struct balance_decision *ret)
{
	struct pick p = pick_target(b, &b->random, j, PICK_PLACE, home * (1 - HOME_BONUS));

	ret->cost_here = isfinite(home) ? home : 0;
	ret->cost_there = p.cost;
	ret->threshold = isfinite(home) ? p.cost / (1 - HOME_BONUS) : 0;
	if (p.target)
		place_at(b, j, p.target, BALANCE_BEST, ret);
	else if (isfinite(home))
		place_at(b, j, &b->survey->here, BALANCE_BEST, ret);
}

/* Returns true if @t could take @j, were it not for memory. */
static bool can_take_ignoring_memory(struct balance *b, struct target *t, const struct job_facts *j)
{
	double room = t->room;
	bool may;

	t->room = (double)INFINITY;
	may = pick_allows(b, t, j, PICK_PLACE);
	t->room = room;
	return may;
}

/*
 * Places @j when no node seems to have room: on the node with the most, preferring home on a tie. A
 * node that really has none will refuse.
 */
static void place_somewhere(struct balance *b, const struct job_facts *j, bool any_home,
			    struct balance_decision *ret)
{
	struct survey *s = b->survey;
	struct target *best = any_home ? &s->here : NULL;

	for (size_t i = 0; i < s->count; i++) {
		struct target *t = &s->nodes[i];

		if ((!best || t->room > best->room) && can_take_ignoring_memory(b, t, j))
			best = t;
	}
	if (best)
		place_at(b, j, best, BALANCE_ONLY, ret);
}

/* A threshold below a standard load is meant for a home that has room, not for its hyperthreads. */
static bool is_below_threshold(const struct balance *b, const struct target *here)
{
	const uint32_t threshold = b->config.home_threshold;

	if (threshold < LOAD_STANDARD && here->cost.threads > 0 &&
	    here->cost.tasks + 1 - SLACK > here->cost.cores)
		return false;
	return target_load(here) < threshold;
}

void balance_place(struct balance *b, const struct balance_view *v, const struct place_request *rq,
		   struct balance_decision *ret)
{
	struct job_facts j = rq->job;
	struct survey *s = b->survey;
	double home = (double)INFINITY;
	bool at_home;

	if (!j.demand)
		j.demand = 1000;
	history_expire(b, v->now_ms);
	survey_make(b, v, SURVEY_NOW);
	*ret = (struct balance_decision){
		.reason = BALANCE_STAYS_NOWHERE,
		.job = j.job,
		.load_here = target_load(&s->here),
	};
	at_home = rq->any_home && pick_allows(b, &s->here, &j, PICK_PLACE);
	if (at_home && !rq->best && is_below_threshold(b, &s->here)) {
		place_at(b, &j, &s->here, BALANCE_HOME, ret);
		return;
	}
	if (at_home)
		home = target_cost(s, &s->here, &j);
	place_best(b, &j, home, ret);
	if (ret->reason == BALANCE_STAYS_NOWHERE)
		place_somewhere(b, &j, rq->any_home, ret);
}

/*
 * Surveys only this node, as it is now. The survey points to @ret_view, so the caller provides it.
 */
static struct target *survey_alone(struct balance *b, const struct balance_view *v,
				   struct balance_view *ret_view)
{
	*ret_view = *v;
	ret_view->node_count = 0;
	survey_make(b, ret_view, SURVEY_NOW);
	return &b->survey->here;
}

uint32_t balance_exported(struct balance *b, const struct balance_view *v, uint32_t to)
{
	struct balance_view alone;
	double tasks = survey_alone(b, v, &alone)->cost.tasks * 1000;

	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];

		if (j->home == to && j->here_ms < SAMPLE_MS)
			tasks -= fmax(j->demand, 1000);
	}
	return (uint32_t)fmax(0, tasks);
}

/*
 * Returns true if a sender that has @claimed a load expected room for @tasks among the first @cpus
 * of @t, and there is none. On a large node, near_load alone would let dozens of such jobs in.
 */
static bool lacks_expected_room(const struct target *t, double tasks, double cpus, uint32_t claimed)
{
	const double last_free = LOAD_STANDARD * (cpus - tasks) * t->cost.per_cpu * t->cost.pace;

	return claimed < last_free && t->cost.tasks + tasks * (1 - SLACK) > cpus &&
	       target_load(t) > claimed;
}

static bool is_busier_than_claimed(const struct balance *b, const struct target *t, double tasks,
				   uint32_t claimed)
{
	const double more = LOAD_STANDARD * tasks * t->cost.per_cpu * t->cost.pace;

	if (t->cost.tasks + tasks <= t->cost.cores)
		return false;
	return target_load(t) > claimed + fmax(b->config.near_load, more * SLACK) ||
	       lacks_expected_room(t, tasks, t->cost.cores, claimed) ||
	       lacks_expected_room(t, tasks, t->cost.cores + t->cost.threads, claimed);
}

bool balance_accept(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		    uint32_t claimed)
{
	struct balance_view alone;
	const struct target *here = survey_alone(b, v, &alone);
	bool fresh = j->age_ms == 0;

	if (!pick_allows(b, here, j, fresh ? PICK_PLACE : PICK_LEAVE))
		return false;
	if ((fresh || j->demand >= IDLE_DEMAND) &&
	    is_busier_than_claimed(b, here, j->demand / 1000.0, claimed))
		return false;
	history_debit(b, v->now_ms, j, v->self->node, fresh ? 0 : history_move_ms(b, j));
	return true;
}
