/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The life of a simulated job: it starts, moves, ends, or is lost with its node. The event loop in
 * run.c calls these functions. Also models the copying time and downtime of a move, and counts the
 * moves that gained nothing.
 */
#include "sim/run.h"

#include <errno.h>
#include <math.h>

#include "common/array.h"
#include "policy/balance/balance.h"

/* The limits of ckpt/worker/copy_rounds.c. */
#define ROUNDS_MAX 10
#define ROUND_SECONDS_ENOUGH 0.03

/* ------------------------------------------------------------------ jobs under way */

static bool is_sooner(const struct transit *a, const struct transit *b)
{
	return a->at_us < b->at_us || (a->at_us == b->at_us && a->serial < b->serial);
}

int64_t transit_next(const struct sim *s)
{
	return s->transit_count ? s->transit[0].at_us : SIM_NEVER;
}

static void transit_push(struct sim *s, uint32_t job, double seconds, struct transit_move m)
{
	struct transit t = {s->now_us + (int64_t)(seconds * 1e6), job, s->transit_serial++, m};
	uint32_t at = s->transit_count;

	if (ARRAY_RESERVE(s->transit, s->transit_size, at + 1) < 0) {
		s->error = -ENOMEM;
		return;
	}
	s->transit_count++;
	for (; at && is_sooner(&t, &s->transit[(at - 1) / 2]); at = (at - 1) / 2)
		s->transit[at] = s->transit[(at - 1) / 2];
	s->transit[at] = t;
}

struct transit transit_pop(struct sim *s)
{
	struct transit first = s->transit[0], last = s->transit[--s->transit_count];
	uint32_t at = 0, child;

	for (; (child = 2 * at + 1) < s->transit_count; at = child) {
		if (child + 1 < s->transit_count &&
		    is_sooner(&s->transit[child + 1], &s->transit[child]))
			child++;
		if (!is_sooner(&s->transit[child], &last))
			break;
		s->transit[at] = s->transit[child];
	}
	s->transit[at] = last;
	return first;
}

/* ------------------------------------------------------------------ start */

static void put_job(struct sim *s, uint32_t job, uint32_t node)
{
	bool full = s->c.nodes[node].full, oom = s->c.nodes[node].oom;

	if (cluster_put(&s->c, job, node, s->now_us) < 0)
		s->error = -ENOMEM;
	run_check_memory(s, node, full, oom);
}

static void hold_memory(struct sim *s, uint32_t node, double memory)
{
	bool full = s->c.nodes[node].full, oom = s->c.nodes[node].oom;

	cluster_hold(&s->c, node, memory, s->now_us);
	run_check_memory(s, node, full, oom);
}

static uint32_t home_of(const struct sim *s, uint32_t job)
{
	uint32_t home = s->trace->jobs[job].home;

	while (!s->c.nodes[home].alive)
		home = (home + 1) % s->c.count;
	return home;
}

static bool ask_node(struct sim *s, uint32_t from, uint32_t job, uint32_t to, uint32_t claimed)
{
	bool yes = sim_is_reachable(s, from, to) &&
		   (!s->policy->accept || s->policy->accept(s, to, job, claimed));

	if (!yes) {
		s->result->refused++;
		s->refused_seconds += 2 * s->conf->latency;
		if (s->policy->refused)
			s->policy->refused(s, from, job, to);
	}
	return yes;
}

static uint32_t place_job(struct sim *s, uint32_t home, uint32_t job)
{
	for (uint32_t i = 0; i < PLACE_TRIES; i++) {
		uint32_t to;

		s->tries = i;
		to = s->policy->place(s, home, job);

		if (to == home || ask_node(s, home, job, to, s->claimed))
			return to;
	}
	return home;
}

static void start_job(struct sim *s, uint32_t job)
{
	struct sim_job *j = &s->c.jobs[job];
	uint32_t home = home_of(s, job), to;

	j->demand = 1000;
	j->home = home;
	s->refused_seconds = 0;
	to = place_job(s, home, job);
	s->result->remote_starts += to != home;
	if (to == home || s->conf->start_remote + s->conf->start_cpu <= 0) {
		put_job(s, job, to);
		return;
	}
	j->state = JOB_STARTS;
	j->to = to;
	s->c.nodes[to].incoming++;
	hold_memory(s, to, job_memory(&s->c, job));
	if (s->conf->start_cpu <= 0)
		transit_push(s, job, s->conf->start_remote + s->refused_seconds,
			     (struct transit_move){0});
	else if (cluster_put_departure(&s->c, job, home, s->conf->start_cpu, s->now_us) < 0)
		s->error = -ENOMEM;
}

/* Refusals add no time here: they have come in while home computed. */
void run_departed(struct sim *s, uint32_t job)
{
	transit_push(s, job, s->conf->start_remote, (struct transit_move){0});
}

void run_release(struct sim *s, uint32_t job)
{
	s->c.jobs[job].from = SIM_NOWHERE;
	if (s->trace->parallel && s->running_count >= s->trace->parallel) {
		s->ready[s->ready_head + s->ready_count++] = job;
		return;
	}
	s->running_count++;
	s->c.jobs[job].released_us = s->now_us;
	start_job(s, job);
}

/* ------------------------------------------------------------------ moves */

/*
 * Counts the job's last move as useless if it gained nothing. Called when the job leaves the node
 * to which that move brought it. The source's stay_clock tells how much work the job would have
 * done had it stayed.
 */
static void judge_move(struct sim *s, uint32_t job)
{
	struct sim_job *j = &s->c.jobs[job];
	struct sim_node *from;

	if (j->from == SIM_NOWHERE || !j->load_move)
		return;
	from = &s->c.nodes[j->from];
	if (!from->alive)
		return;
	node_advance(from, s->now_us);
	if (from->stay_clock - j->stay_clock_at_move >= (double)j->work_left_at_move - j->work_left)
		s->result->useless_moves++;
}

static void remember_move(struct sim *s, uint32_t job, const struct transit_move *m)
{
	struct sim_job *j = &s->c.jobs[job];

	j->from = m->from;
	j->work_left_at_move = (float)j->work_left;
	j->stay_clock_at_move = s->c.nodes[m->from].stay_clock;
	j->load_move = m->for_load;
	s->result->load_moves += m->for_load;
	s->result->memory_moves += !m->for_load;
	s->result->moves++;
}

/*
 * Computes the copying time and downtime of @m. Each round sends what the job wrote in the last.
 * The move gets an even share of the link with those that are leaving already.
 */
static void plan_rounds(const struct sim *s, uint32_t job, struct transit_move *m)
{
	const struct sim_conf *c = s->conf;
	const double copyable = m->memory * c->copyable;
	const double rate = copyable * c->writes + job_growth(&s->c, job);
	const double bandwidth = c->move_bandwidth / (s->outgoing[m->from] + 1);
	double left = copyable, before = HUGE_VAL;

	for (int round = 0; round < ROUNDS_MAX; round++) {
		const double seconds = left / bandwidth;

		m->copying += seconds;
		left = fmin(rate * seconds, copyable);
		if (seconds > before / 2 || seconds <= ROUND_SECONDS_ENOUGH)
			break;
		before = seconds;
	}
	m->downtime = c->move_fixed + (m->memory - copyable + left) / bandwidth;
}

void run_move(struct sim *s, uint32_t node, const struct sim_move *m)
{
	struct transit_move move = {
		.from = node, .to = m->to, .for_load = m->for_load, .ends_copying = true};

	if (m->to == node || !ask_node(s, node, m->job, m->to, m->claimed))
		return;
	node_advance(&s->c.nodes[node], s->now_us);
	move.memory = job_memory(&s->c, m->job);
	plan_rounds(s, m->job, &move);
	s->c.jobs[m->job].copying = true;
	s->outgoing[node]++;
	s->c.nodes[m->to].incoming++;
	hold_memory(s, m->to, move.memory);
	transit_push(s, m->job, move.copying, move);
}

/* Freezes the job, unless it has ended or was lost with its node meanwhile. */
static void rounds_ended(struct sim *s, uint32_t job, struct transit_move m)
{
	struct sim_job *j = &s->c.jobs[job];
	double memory;

	if (j->state != JOB_RUNS || !j->copying || j->node != m.from) {
		s->outgoing[m.from]--;
		s->c.nodes[m.to].incoming--;
		cluster_hold(&s->c, m.to, -m.memory, s->now_us);
		return;
	}
	node_advance(&s->c.nodes[m.from], s->now_us);
	memory = job_memory(&s->c, job);
	cluster_take(&s->c, job, s->now_us);
	judge_move(s, job);
	remember_move(s, job, &m);
	j->state = JOB_MOVES;
	j->to = m.to;
	j->copying = m.ends_copying = false;
	hold_memory(s, m.from, memory);
	hold_memory(s, m.to, memory - m.memory);
	transit_push(s, job, m.downtime, m);
}

/* Restarts a lost job from the beginning, as its user would. */
static void start_again(struct sim *s, uint32_t job)
{
	struct sim_job *j = &s->c.jobs[job];

	s->result->lost++;
	j->copying = false;
	j->work_left = (double)s->trace->jobs[job].length;
	j->state = JOB_WAITS;
	j->from = SIM_NOWHERE;
	start_job(s, job);
}

static void move_ended(struct sim *s, uint32_t job, double seconds)
{
	struct sim_job *j = &s->c.jobs[job];
	uint32_t from = j->node, to = j->to;
	double memory = job_memory(&s->c, job);
	bool ok = sim_is_reachable(s, from, to);

	s->outgoing[from]--;
	cluster_hold(&s->c, from, -memory, s->now_us);
	cluster_hold(&s->c, to, -memory, s->now_us);
	if (!s->c.nodes[from].alive) {
		start_again(s, job);
		return;
	}
	s->result->failed_moves += !ok;
	if (s->policy->moved)
		s->policy->moved(s, from, job, to, ok, seconds, memory);
	put_job(s, job, ok ? to : from);
	if (s->policy->decides_after_move)
		run_decide(s, from);
}

void run_arrived(struct sim *s, const struct transit *t)
{
	struct sim_job *j = &s->c.jobs[t->job];

	if (t->move.ends_copying) {
		rounds_ended(s, t->job, t->move);
		return;
	}
	s->c.nodes[j->to].incoming--;
	if (j->state == JOB_MOVES) {
		move_ended(s, t->job, t->move.copying + t->move.downtime);
		return;
	}
	cluster_hold(&s->c, j->to, -job_memory(&s->c, t->job), s->now_us);
	if (s->c.nodes[j->to].alive)
		put_job(s, t->job, j->to);
	else
		start_again(s, t->job);
}

/* ------------------------------------------------------------------ ends */

static void release_followers(struct sim *s, uint32_t job)
{
	const struct trace *t = s->trace;

	for (uint32_t k = t->next_first[job]; k < t->next_first[job + 1]; k++) {
		uint32_t next = t->next[k];

		if (!--s->c.jobs[next].waits_for && next < s->next_job)
			run_release(s, next);
	}
}

static void forget_job(struct sim *s, uint32_t node, uint32_t job)
{
	if (s->policy->forget && s->c.nodes[node].alive)
		s->policy->forget(s, node, job);
}

void run_ended(struct sim *s, uint32_t job)
{
	struct sim_job *j = &s->c.jobs[job];
	double seconds = (double)(s->now_us - j->released_us) / 1e6;

	j->work_left = 0;
	judge_move(s, job);
	forget_job(s, j->node, job);
	if (j->home != j->node)
		forget_job(s, j->home, job);
	s->result->slowdowns[s->result->slowdown_count++] =
		(float)(seconds / trace_ideal(s->trace, job));
	s->result->mean_response += seconds;
	s->result->makespan = (double)(s->now_us - s->trace->jobs[0].at_us) / 1e6;
	s->ended++;
	s->running_count--;
	release_followers(s, job);
	if (s->ready_count && s->running_count < s->trace->parallel) {
		s->ready_count--;
		run_release(s, s->ready[s->ready_head++]);
	}
}

void run_crash(struct sim *s, uint32_t node)
{
	struct sim_node *n = &s->c.nodes[node];

	n->alive = false;
	s->know_ops->down(s->know, node);
	while (n->count) {
		uint32_t job = n->jobs[n->count - 1];

		cluster_take(&s->c, job, s->now_us);
		/* A job outlives its home once another node has accepted it. */
		if (s->c.jobs[job].state == JOB_STARTS)
			run_departed(s, job);
		else
			start_again(s, job);
	}
}
