/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves for the sake of load or files: the cost test, and the rules that keep a job in spite of it.
 * balance_decide() tries this reason last.
 *
 * A job moves if its leaving saves more than (1 + h) times what it costs on the target, and if it
 * will live long enough to win back the time of the move. Lifetimes have heavy tails: of the jobs
 * of age a, the share a / (a + t) lives for t more (Harchol-Balter & Downey, "Exploiting process
 * lifetime distributions for dynamic load balancing"). So the job's age must be many times T_mig /
 * gain, where gain = 1 - its time there / its time here. With equal CPUs this is the paper's T_mig
 * / (n_source - n_target) of CPU time. By the same rule, the jobs that it escapes from must live as
 * long, and a small advantage vanishes as soon as one job ends or arrives. The test is therefore
 *
 *	min(age, mean age of the others) > PATIENCE · T_mig / gain^2.
 *
 * On a large node, a few tasks too many hardly change the mean time, yet each of them wastes as
 * much as on a small one. So a move to a free core counts the gain of the tasks on one core.
 *
 * T_mig is the time in which the job stands still, which depends on what it writes. Its size only
 * delays the gain, so the job merely has to be likely to outlive the copying.
 */
#include <math.h>

#include "policy/balance/balance_priv.h"
#include "policy/balance/load.h"

/* A job that would gain a smaller share of its time stays: the samples err by as much. */
#define GAIN_LEAST 0.125
/*
 * A job that gains half of its time must be 100 T_mig old. By the rule above it then ends before
 * the move has paid (2 T_mig) once in 51 times, and so does one other job. See doc/simulation.md
 * for measurements.
 */
#define PATIENCE 25.0
/*
 * The patience among jobs that were started together. Either all of them last or none does, so the
 * crowd does not vanish before the job. A wrong guess wastes one move, whereas waiting slows the
 * whole crowd.
 */
#define PATIENCE_BATCH 4.0
/* The workers beside it leave their family after a moment, and the family waits for the slowest. */
#define PATIENCE_WORKER 1.0
/*
 * Jobs count as started together if their ages differ by at most this plus 2 %. In that time a
 * shell loop starts dozens of jobs, but independent arrivals rarely put two on one node.
 */
#define BATCH_MS 250
/*
 * A move pays after roughly this many times its duration. Other jobs that are likely to have ended
 * by then do not count as load.
 */
#define PAYS_AFTER 10.0

/*
 * Estimates for how many ms this node stays as crowded as now: the mean age of the other jobs,
 * weighted by their tasks. Load that belongs to no job is assumed to last for ever.
 */
static double crowd_lifetime_ms(const struct survey *s, const struct job_facts *j)
{
	double sum = 0, tasks = 0;

	for (size_t i = 0; i < s->view->job_count; i++) {
		const struct job_facts *o = &s->view->jobs[i];

		if (o->job == j->job || (o->flags & JOB_MOVING))
			continue;
		sum += (double)o->demand * o->age_ms;
		tasks += o->demand;
	}
	if (tasks <= 0 || tasks + j->demand < 0.8 * 1000 * s->tasks)
		return UINT32_MAX;
	return sum / tasks;
}

/* Returns true if both jobs were started at the same time. Such jobs are usually alike. */
static bool is_same_batch(const struct job_facts *a, const struct job_facts *b)
{
	return fabs((double)a->age_ms - b->age_ms) <= BATCH_MS + a->age_ms / 50.0;
}

/*
 * Returns a patience of up to PATIENCE, by the share of the crowd that may end
 * before @j. That is everything outside its batch: load that belongs to no job may be a user's
 * command, or jobs being started. For a job that runs alone, only its age is known.
 */
static double patience_for(const struct survey *s, const struct job_facts *j)
{
	double batch = 0, others = s->tasks * 1000 - j->demand;

	if (j->flags & JOB_WORKER)
		return PATIENCE_WORKER;
	for (size_t i = 0; i < s->view->job_count; i++) {
		const struct job_facts *o = &s->view->jobs[i];

		if (o->job != j->job && is_same_batch(j, o))
			batch += o->demand;
	}
	if (others <= 0)
		return PATIENCE;
	return PATIENCE - (PATIENCE - PATIENCE_BATCH) * fmin(1, batch / others);
}

/*
 * Estimates the tasks here in @ms, @j included. Of the other jobs of age a, the share a / (a + t)
 * lives for t more; the jobs of @j's batch live as long as @j.
 */
static double tasks_after(const struct survey *s, const struct job_facts *j, double ms)
{
	double gone = 0, own = j->demand / 1000.0;

	for (size_t i = 0; i < s->view->job_count; i++) {
		const struct job_facts *o = &s->view->jobs[i];

		if (o->job != j->job && !is_same_batch(j, o))
			gone += o->demand * ms / (o->age_ms + ms);
	}
	return fmax(s->tasks - gone / 1000, fmin(s->tasks, own));
}

/* Reduces this node's load to the tasks that will last until a move of @j has paid. */
static void discount_short_jobs(struct balance *b, const struct job_facts *j)
{
	struct survey *s = b->survey;

	s->here.cost.tasks = tasks_after(s, j, PAYS_AFTER * history_move_ms(b, j));
}

/* Returns the age that a job needs for a move that saves the share @gain of its time. */
static double age_for_gain(double pays_ms, double gain)
{
	return gain > GAIN_LEAST ? pays_ms / (gain * gain) : UINT32_MAX;
}

/* Returns the time of @j on @here that a move to @to can improve on. */
static double time_to_beat(struct survey *s, const struct job_facts *j, const struct target *here,
			   const struct target *to)
{
	const double tasks = j->demand / 1000.0, time = target_time(s, here, j);

	if (to->cost.tasks + tasks > to->cost.cores || node_is_faster(here->facts, to->facts))
		return time;
	return time + fmin(tasks, 1) * (cost_time_of_surplus(&here->cost, tasks) -
					cost_time(&here->cost, tasks));
}

static uint32_t age_needed(struct survey *s, const struct job_facts *j,
			   const struct balance_decision *d, const struct target *to)
{
	struct target here = here_without(s, j);
	double there = target_time(s, to, j), lasts = crowd_lifetime_ms(s, j), age, alone;

	/*
	 * A slower node stays slower for the rest of the job's life; only part of the crowd lasts
	 * that long.
	 */
	if (node_is_faster(s->here.facts, to->facts))
		here.cost.tasks =
			fmin(here.cost.tasks, tasks_after(s, j, j->age_ms) - j->demand / 1000.0);
	here.cost.tasks = fmax(0, here.cost.tasks);
	age = age_for_gain(d->downtime_ms * patience_for(s, j),
			   1 - there / time_to_beat(s, j, &here, to));
	/* The other jobs must be old enough, too. Express that as an age of this job. */
	if (lasts < j->age_ms)
		age *= j->age_ms / fmax(lasts, 1);
	here.cost.tasks = 0; /* the gain from speed and files alone is permanent */
	alone = age_for_gain(d->downtime_ms * PATIENCE, 1 - there / target_time(s, &here, j));
	age = fmax(fmin(age, alone), PATIENCE_BATCH * d->move_ms);
	return age < UINT32_MAX ? (uint32_t)age : UINT32_MAX;
}

static void decision_fill_files(const struct job_facts *j, struct balance_decision *ret)
{
	struct cost_job c;

	cost_job_init(&c, j);
	ret->files_node = j->files[0].rate ? j->files[0].node : 0;
	ret->files_time = cost_files(&c, j, 0) - cost_files(&c, j, ret->files_node);
}

void decision_fill(struct balance *b, const struct job_facts *j, const struct pick *p,
		   struct balance_decision *ret)
{
	struct survey *s = b->survey;

	ret->job = j->job;
	ret->to = s->view->self->node;
	ret->cost_here = here_cost(s, j);
	ret->load_here = load_index(s->view->self);
	ret->memory = j->memory;
	ret->move_ms = history_move_ms(b, j);
	ret->downtime_ms = history_downtime_ms(b, j);
	decision_fill_files(j, ret);
	if (!p->target)
		return;
	ret->to = p->target->facts->node;
	ret->cost_there = p->cost;
	ret->threshold = p->cost * (1 + b->config.hysteresis);
	ret->load_there =
		load_index_with(p->target->facts, (int64_t)(p->target->cost.tasks * 1000) -
							  p->target->facts->runnable);
	ret->age_needed_ms = age_needed(s, j, ret, p->target);
}

/* Returns why @j stays regardless of costs, or BALANCE_NOTHING if it is free to move. */
static enum balance_reason hold_reason(const struct balance *b, const struct balance_view *v,
				       const struct job_facts *j)
{
	if ((j->flags & JOB_UNMOVABLE) || (v->self->flags & NODE_NO_MOVES))
		return BALANCE_STAYS_UNMOVABLE;
	if (j->flags & JOB_MOVING)
		return BALANCE_STAYS_BUSY;
	if (j->flags & (JOB_LOCKED | JOB_STAYS | JOB_FROZEN))
		return BALANCE_STAYS_LOCKED;
	if (j->flags & JOB_LISTENS)
		return BALANCE_STAYS_LISTENS;
	if (j->flags & JOB_PULLED)
		return BALANCE_STAYS_PULLED;
	if (v->off || (v->self->flags & NODE_NO_BALANCE))
		return BALANCE_STAYS_OFF;
	if (j->here_ms < b->config.residency_ms)
		return BALANCE_STAYS_RESIDENCY;
	return BALANCE_NOTHING;
}

bool can_move_for_load(const struct balance *b, const struct balance_view *v,
		       const struct job_facts *j)
{
	return hold_reason(b, v, j) == BALANCE_NOTHING &&
	       j->age_ms > PATIENCE_BATCH * history_move_ms(b, j);
}

/* Returns BALANCE_FILES if @j moves only because of its files, else BALANCE_LOAD. */
static enum balance_reason load_or_files(struct balance *b, const struct job_facts *j,
					 struct target *t)
{
	struct job_facts bare = *j;

	if (!j->files[0].rate)
		return BALANCE_LOAD;
	bare.files[0].rate = 0;
	if (here_cost(b->survey, &bare) >
	    (1 + b->config.hysteresis) * target_cost(b->survey, t, &bare))
		return BALANCE_LOAD;
	return BALANCE_FILES;
}

/* Returns the job's gain per unit of time in which it stands still. */
static double load_move_merit(const struct job_facts *j, const struct balance_decision *d)
{
	return (1 - d->cost_there / d->cost_here) * j->age_ms / (d->downtime_ms + 1.0);
}

static enum balance_reason load_test(struct balance *b, const struct balance_view *v,
				     const struct job_facts *j, const struct balance_decision *d)
{
	enum balance_reason r = hold_reason(b, v, j);

	if (r != BALANCE_NOTHING)
		return r;
	if (d->to == v->self->node)
		return BALANCE_STAYS_NOWHERE;
	if (d->cost_here <= d->threshold || d->age_needed_ms == UINT32_MAX)
		return BALANCE_STAYS_COST;
	if (j->age_ms <= d->age_needed_ms)
		return BALANCE_STAYS_YOUNG;
	return BALANCE_LOAD;
}

bool decide_load(struct balance *b, const struct balance_view *v, struct balance_decision *ret)
{
	struct survey *s = b->survey;
	double best = 0;

	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];
		struct balance_decision d = {0};
		struct pick p;

		if (!can_move_for_load(b, v, j) || history_is_pending(b, j->job))
			continue;
		discount_short_jobs(b, j);
		p = pick_target(b, &b->random, j, PICK_LOAD,
				here_cost(s, j) / (1 + b->config.hysteresis));
		if (!p.target)
			continue;
		decision_fill(b, j, &p, &d);
		if (load_test(b, v, j, &d) != BALANCE_LOAD || load_move_merit(j, &d) <= best)
			continue;
		best = load_move_merit(j, &d);
		d.reason = load_or_files(b, j, p.target);
		d.memory = job_memory_needed(j);
		*ret = d;
	}
	s->here.cost.tasks = s->tasks;
	return best > 0;
}

void load_explain(struct balance *b, const struct balance_view *v, const struct job_facts *j,
		  struct balance_decision *ret)
{
	struct survey *s = b->survey;
	struct pick p;

	discount_short_jobs(b, j);
	p = pick_target(b, &b->random, j, PICK_LOAD, (double)INFINITY);
	decision_fill(b, j, &p, ret);
	ret->reason = load_test(b, v, j, ret);
	if (ret->reason == BALANCE_LOAD)
		ret->reason = load_or_files(b, j, p.target);
	else
		ret->to = v->self->node;
	s->here.cost.tasks = s->tasks;
}
