/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the survey on which every decision of the balancer is based: this node and a set of
 * targets, with debits applied. Also picks the best target for a job. That includes the rules on
 * which nodes may take a job (pick_why()).
 */
#include <math.h>
#include <stdlib.h>

#include "policy/balance/balance_priv.h"
#include "policy/balance/load.h"

/* Slots of the survey that are reserved for one job's home, file nodes and allowed nodes. */
#define TARGETS_FOR_JOB 16
/* Factor on the cost of a node from which a new job could not move back. */
#define ONE_WAY 1.3

uint32_t node_reserve(const struct balance *b, const struct node_facts *n)
{
	return load_reserve_mib(n->mem_total, b->config.memory_reserve);
}

/* The margin of 10 % covers the measuring error between equal CPUs. */
bool node_is_faster(const struct node_facts *a, const struct node_facts *b)
{
	return a->speed * fmin(a->cpus, 1000) > 1.1 * b->speed * fmin(b->cpus, 1000);
}

static void target_init(struct balance *b, struct target *t, const struct node_facts *n,
			double tasks, double memory)
{
	t->facts = n;
	t->priced = false;
	cost_node_init(&t->cost, n, tasks);
	t->cost.used = fmin(fmax(t->cost.used + memory, 0), t->cost.usable);
	t->room = n->mem_total ? n->mem_free - memory - node_reserve(b, n) : (double)INFINITY;
	/* Count one more task: no time that will be compared is much longer. */
	cost_scale_add_time(&b->survey->scale, cost_time(&t->cost, 1));
}

static void add_target(struct balance *b, const struct node_facts *n)
{
	struct survey *s = b->survey;
	double coming = 0, there = 0, memory = 0;

	if (b->heard_count)
		n = history_newest_facts(b, s->view->now_ms, n);
	if ((n->flags & NODE_DRAINING) || n->node == s->view->self->node)
		return;
	if (b->debit_count)
		history_sum_debits(b, s->view->now_ms, n, &coming, &there, &memory);
	target_init(b, &s->nodes[s->count++], n, fmax(n->runnable, there) + coming, memory);
}

/*
 * Sums the tasks (in 1/1000) of the jobs here, except those that are leaving. A job that no sample
 * shows yet counts as at least one task.
 */
static double tasks_of_jobs(const struct balance *b, const struct balance_view *v)
{
	double tasks = 0;

	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];

		if (!history_is_pending(b, j->job))
			tasks += j->here_ms < SAMPLE_MS ? fmax(j->demand, 1000) : j->demand;
	}
	return tasks;
}

/*
 * Sums the tasks (in 1/1000) and MiB on their way here. First drops the debits of jobs that
 * arrived.
 */
static void coming_here(struct balance *b, const struct balance_view *v, double *ret_tasks,
			double *ret_memory)
{
	struct node_facts now = *v->self;
	double there;

	now.age_ms = 0;
	history_arrived(b, v);
	history_sum_debits(b, v->now_ms, &now, ret_tasks, &there, ret_memory);
}

void survey_note_sample(struct balance *b, const struct balance_view *v)
{
	double coming, left, memory, others;

	/* Skip this sample: it predates the move, but the list of jobs does not. */
	if (b->moved) {
		b->moved = false;
		return;
	}
	coming_here(b, v, &coming, &memory);
	history_sum_left(b, v->now_ms, &left, &memory);
	/* Otherwise the jobs that are leaving would drive further ones away. */
	for (size_t i = 0; i < b->pending_count; i++)
		left += b->pending[i].tasks;
	others = fmax(0, v->self->runnable - tasks_of_jobs(b, v) - coming - left);
	b->others[1] = b->others_ms ? b->others[0] : others;
	b->others[0] = others;
	b->others_ms = v->now_ms;
}

static bool has_recent_sample(const struct balance *b, const struct balance_view *v)
{
	return b->others_ms && v->now_ms - b->others_ms <= 10 * SAMPLE_MS;
}

/*
 * Returns the present tasks (in 1/1000). Samples are smoothed and up to a second old, so this uses
 * the exact list of jobs.
 */
static double tasks_now(const struct balance *b, const struct balance_view *v)
{
	double jobs = tasks_of_jobs(b, v), others;

	if (!v->job_count && v->self->jobs + v->self->guests)
		return v->self->runnable; /* the caller gave no list of jobs */
	others = has_recent_sample(b, v) ? b->others[0] : v->self->runnable - jobs;
	return jobs + fmax(0, others - v->own_work);
}

/*
 * Returns the tasks (in 1/1000) of the leaving view. Load outside jobs must show in two samples, so
 * that no job leaves because of a job that has just ended.
 */
static double tasks_leaving(const struct balance *b, const struct balance_view *v)
{
	double jobs = tasks_of_jobs(b, v);

	return has_recent_sample(b, v) ? jobs + fmin(b->others[0], b->others[1])
				       : fmax(jobs, v->self->runnable);
}

/* Sums the MiB that the jobs here have announced by hints but not taken yet. */
static double memory_promised(const struct balance *b, const struct balance_view *v)
{
	double promised = 0;

	for (size_t i = 0; i < v->job_count; i++) {
		const struct job_facts *j = &v->jobs[i];

		if (job_is_below_hint(j) && !history_is_pending(b, j->job))
			promised += j->mem_hint - j->memory;
	}
	return promised;
}

bool balance_is_resting(const struct job_facts *j)
{
	return !j->demand && j->here_ms >= 2 * SAMPLE_MS && !job_is_below_hint(j);
}

static void add_self(struct balance *b, const struct balance_view *v, enum survey_as as)
{
	double tasks, coming, memory, left, left_memory;

	coming_here(b, v, &coming, &memory);
	history_sum_left(b, v->now_ms, &left, &left_memory);
	tasks = as == SURVEY_LEAVING ? tasks_leaving(b, v) : tasks_now(b, v);
	b->survey->promised = memory_promised(b, v) + v->granted_mib;
	memory += b->survey->promised - left_memory;
	target_init(b, &b->survey->here, v->self, tasks + coming, memory);
	b->survey->tasks = b->survey->here.cost.tasks;
}

void survey_make(struct balance *b, const struct balance_view *v, enum survey_as as)
{
	struct survey *s = b->survey;
	size_t most = TARGETS_MAX - TARGETS_FOR_JOB, first = 0, step = 1;

	s->view = v;
	s->count = 0;
	s->some = v->node_count > most;
	cost_scale_init(&s->scale, v->cluster,
			as == SURVEY_LEAVING ? COST_HARM_OLD : COST_HARM_NEW);
	add_self(b, v, as);
	if (s->some) {
		first = random_below(&b->random, (uint32_t)v->node_count);
		step = v->node_count / most;
	} else {
		most = v->node_count;
	}
	for (size_t i = 0; i < most; i++)
		add_target(b, &v->nodes[(first + i * step) % v->node_count]);
	s->base = s->count;
}

static void add_target_once(struct balance *b, const struct node_facts *n)
{
	const struct survey *s = b->survey;

	for (size_t i = 0; i < s->count; i++)
		if (s->nodes[i].facts->node == n->node)
			return;
	if (s->count < TARGETS_MAX)
		add_target(b, n);
}

static void add_target_by_number(struct balance *b, uint32_t node)
{
	const struct balance_view *v = b->survey->view;

	for (size_t i = 0; i < v->node_count; i++) {
		if (v->nodes[i].node != node)
			continue;
		add_target_once(b, &v->nodes[i]);
		return;
	}
}

static int compare_nodes(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

bool job_allows_node(const struct job_facts *j, uint32_t node)
{
	return !j->allowed ||
	       bsearch(&node, j->allowed, j->allowed_count, sizeof(node), compare_nodes) != NULL;
}

/* Adds @j's home, file nodes and allowed nodes if the survey covers only part of the cluster. */
static void add_targets_for_job(struct balance *b, const struct job_facts *j)
{
	const struct balance_view *v = b->survey->view;
	double longest = b->survey->scale.longest;

	b->survey->count = b->survey->base;
	if (!b->survey->some)
		return;
	if (j->home)
		add_target_by_number(b, j->home);
	for (unsigned int i = 0; i < JOB_FILE_NODES && j->files[i].rate; i++)
		add_target_by_number(b, j->files[i].node);
	for (size_t i = 0; j->allowed && i < v->node_count; i++)
		if (job_allows_node(j, v->nodes[i].node))
			add_target_once(b, &v->nodes[i]);
	b->survey->scale.longest = longest; /* keep the computed prices valid */
}

static enum balance_why why_not_guest(const struct node_facts *n, const struct job_facts *j)
{
	if (n->flags & NODE_OWNER_BUSY)
		return BALANCE_WHY_OWNER;
	if (n->flags & NODE_NO_GUESTS)
		return n->flags & NODE_FULL ? BALANCE_WHY_FULL : BALANCE_WHY_BLOCKED;
	return j->job_class < 8 && (n->classes >> j->job_class & 1) ? BALANCE_WHY_NONE
								    : BALANCE_WHY_CLASS;
}

static enum balance_why why_not_by_flags(const struct node_facts *n, const struct job_facts *j,
					 enum pick_for what)
{
	enum balance_why why = BALANCE_WHY_NONE;

	if (n->flags & NODE_DRAINING)
		return BALANCE_WHY_DRAINED;
	if (n->node != j->home)
		why = why_not_guest(n, j);
	if (why)
		return why;
	if ((n->flags & NODE_NO_MOVES) && what != PICK_PLACE)
		return BALANCE_WHY_NO_MOVES;
	if ((n->flags & NODE_MEMORY_LOW) && what != PICK_LEAVE)
		return BALANCE_WHY_MEMORY;
	return (n->flags & NODE_NO_BALANCE) && what == PICK_LOAD ? BALANCE_WHY_REFUSED
								 : BALANCE_WHY_NONE;
}

/* Returns the MiB that @j needs on @t for the purpose @what. */
static double room_needed(const struct balance *b, const struct target *t,
			  const struct job_facts *j, enum pick_for what)
{
	double now = j->memory + j->growth * (history_move_ms(b, j) / 1000.0);
	double hinted = fmax(now, j->mem_hint);
	/* A job that is below its hint grows only up to the hint. */
	double grows = job_is_below_hint(j) ? 0 : j->growth * 30.0;

	switch (what) {
	case PICK_PLACE:
		return hinted;
	case PICK_LOAD:
		return hinted + grows + node_reserve(b, t->facts) / 4.0;
	case PICK_GROW:
		return hinted + grows;
	case PICK_MEMORY:
	case PICK_LEAVE:
		break;
	}
	return now + j->growth * 2.0;
}

enum balance_why pick_why(struct balance *b, const struct target *t, const struct job_facts *j,
			  enum pick_for what)
{
	const struct balance_view *v = b->survey->view;
	enum balance_why why = why_not_by_flags(t->facts, j, what);

	if (why)
		return why;
	if (!job_allows_node(j, t->facts->node))
		return BALANCE_WHY_ALLOWED;
	if (t->room < room_needed(b, t, j, what))
		return BALANCE_WHY_MEMORY;
	if (b->refusal_count && history_is_refused(b, v->now_ms, j->job, t->facts->node))
		return BALANCE_WHY_REFUSED;
	return v->fits && !v->fits(v->arg, j, t->facts) ? BALANCE_WHY_CPU : BALANCE_WHY_NONE;
}

bool pick_allows(struct balance *b, const struct target *t, const struct job_facts *j,
		 enum pick_for what)
{
	return pick_why(b, t, j, what) == BALANCE_WHY_NONE;
}

static void target_price(struct survey *s, struct target *t)
{
	if (t->priced)
		return;
	cost_node_price(&s->scale, &t->cost);
	t->priced = true;
}

double target_cost(struct survey *s, struct target *t, const struct job_facts *j)
{
	struct cost_job c;

	target_price(s, t);
	cost_job_init(&c, j);
	return cost_marginal(&s->scale, &t->cost, &c, cost_files(&c, j, t->facts->node));
}

double target_time(struct survey *s, const struct target *t, const struct job_facts *j)
{
	struct cost_job c;

	cost_job_init(&c, j);
	return cost_own_time(&s->scale, &t->cost, &c, cost_files(&c, j, t->facts->node));
}

struct target here_without(struct survey *s, const struct job_facts *j)
{
	struct target without = s->here;

	without.priced = false;
	without.cost.tasks = fmax(0, without.cost.tasks - j->demand / 1000.0);
	without.cost.used = fmax(0, without.cost.used - j->memory);
	return without;
}

double here_cost(struct survey *s, const struct job_facts *j)
{
	struct target without = here_without(s, j);

	return target_cost(s, &without, j);
}

bool target_is_one_way(const struct survey *s, const struct target *t)
{
	const struct balance_view *v = s->view;

	if (t == &s->here || (v->self->flags & NODE_NO_MOVES))
		return false;
	return (t->facts->flags & NODE_NO_MOVES) || (v->returns && !v->returns(v->arg, t->facts));
}

/* Returns by how much a target may cost more than @t and still count as equal. */
static double tie_margin(const struct balance *b, const struct cost_job *c, const struct target *t)
{
	const struct cost_scale *s = &b->survey->scale;
	double time = b->config.near_load / (double)LOAD_STANDARD;

	return fmax(1, c->tasks) * cost_slope(s, t->cost.price) * time / s->longest;
}

/* Returns the time at which the job's own price alone equals @cost. */
static double price_time(const struct survey *s, const struct cost_job *c, double cost)
{
	return cost_price_inverse(&s->scale, cost / fmax(1, c->tasks)) * s->scale.longest;
}

struct near {
	struct target *target[TARGETS_MAX];
	double cost[TARGETS_MAX];
	size_t count;
};

static struct pick choose_near(const struct near *near, struct random *r, double most)
{
	struct pick p = {0};
	uint32_t as_good = 0;

	for (size_t i = 0; i < near->count; i++) {
		if (near->cost[i] > most)
			continue;
		as_good++;
		if (as_good == 1 || random_below(r, as_good) == 0)
			p = (struct pick){near->target[i], near->cost[i]};
	}
	return p;
}

struct pick pick_target(struct balance *b, struct random *r, const struct job_facts *j,
			enum pick_for what, double limit)
{
	struct survey *s = b->survey;
	struct near near = {.count = 0};
	struct cost_job c;
	double most = limit; /* highest cost that can still be chosen */
	double longest;      /* the same limit as a time, which is cheap to compare */

	add_targets_for_job(b, j);
	cost_job_init(&c, j);
	longest = price_time(s, &c, most);
	for (size_t i = 0; i < s->count; i++) {
		struct target *t = &s->nodes[i];
		double files = c.files > 0 ? cost_files(&c, j, t->facts->node) : 0;
		double after = cost_time(&t->cost, c.tasks), cost;

		if (c.cpu * after + files > longest)
			continue;
		target_price(s, t);
		if (cost_lower_bound(&s->scale, &t->cost, &c, after) > most)
			continue;
		cost = cost_marginal(&s->scale, &t->cost, &c, files);
		if (what == PICK_PLACE && cost <= most && target_is_one_way(s, t))
			cost *= ONE_WAY;
		if (!(cost <= most) || !pick_allows(b, t, j, what))
			continue;
		near.target[near.count] = t;
		near.cost[near.count++] = cost;
		if (cost + tie_margin(b, &c, t) >= most)
			continue;
		most = cost + tie_margin(b, &c, t);
		longest = price_time(s, &c, most);
	}
	return choose_near(&near, r, most);
}
