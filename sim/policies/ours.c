/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The policy "ours" of mosix-sim: runs the daemon's own balancer (policy/balance/balance.h) on
 * every node, with the facts that the daemon would have.
 */
#include <errno.h>
#include <stdlib.h>

#include "policy/balance/balance.h"
#include "sim/run.h"

#define STREAM_OURS 401u

static void ours_done(struct sim *s)
{
	struct balance **nodes = s->state;

	for (uint32_t i = nodes ? s->c.count : 0; i-- > 0;)
		balance_free(nodes[i]);
	free(nodes);
	s->state = NULL;
}

static void ours_configure(struct balance_config *ret, const struct sim_conf *c, uint32_t node)
{
	balance_config_init(ret, node_number(node));
	if (c->hysteresis >= 0)
		ret->hysteresis = c->hysteresis;
	if (c->residency >= 0)
		ret->residency_ms = (uint32_t)(c->residency * 1000);
	if (c->near_load >= 0)
		ret->near_load = (uint32_t)c->near_load;
	if (c->home_threshold >= 0)
		ret->home_threshold = (uint32_t)c->home_threshold;
}

static int ours_init(struct sim *s)
{
	struct balance **nodes = calloc(s->c.count, sizeof(struct balance *));
	struct balance_config c;

	s->state = nodes;
	for (uint32_t i = 0; nodes && i < s->c.count; i++) {
		uint64_t seed = (s->conf->seed * 1000 + STREAM_OURS) * SIM_NODES_MAX + i;

		ours_configure(&c, s->conf, i);
		nodes[i] = balance_new(&c, seed, i ? nodes[0] : NULL);
		if (!nodes[i])
			return -ENOMEM;
	}
	return nodes ? 0 : -ENOMEM;
}

static struct balance *balancer_of(struct sim *s, uint32_t node)
{
	return ((struct balance **)s->state)[node];
}

static bool view_for(struct sim *s, uint32_t node, enum sim_view_of of, struct sim_view *room,
		     struct balance_view *ret)
{
	if (!sim_view(s, node, of, room)) {
		s->error = -ENOMEM;
		return false;
	}
	*ret = (struct balance_view){
		.now_ms = sim_now_ms(s),
		.self = &room->self,
		.nodes = room->nodes,
		.node_count = room->node_count,
		.cluster = room->alive_count,
		.jobs = room->jobs,
		.job_count = room->job_count,
	};
	return true;
}

static uint32_t ours_place(struct sim *s, uint32_t home, uint32_t job)
{
	struct place_request rq = {.any_home = true};
	struct balance_decision d;
	struct balance_view v;
	struct sim_view room;

	if (!view_for(s, home, VIEW_ALL, &room, &v))
		return home;
	sim_job_facts(s, job, &rq.job);
	rq.job.home = node_number(home);
	balance_place(balancer_of(s, home), &v, &rq, &d);
	s->claimed = balance_claim(&d, s->tries);
	return d.to ? node_index(d.to) : home;
}

static bool ours_decide(struct sim *s, uint32_t node, struct sim_move *ret)
{
	struct balance_decision d;
	struct balance_view v;
	struct sim_view room;

	if (!view_for(s, node, VIEW_ALL, &room, &v) ||
	    !balance_decide(balancer_of(s, node), &v, &d))
		return false;
	*ret = (struct sim_move){
		.job = (uint32_t)(d.job - 1),
		.to = node_index(d.to),
		.claimed = d.load_there,
		.for_load = d.reason == BALANCE_LOAD,
	};
	return true;
}

static uint32_t ours_moves_at_once(struct sim *s, uint32_t node)
{
	struct node_facts self;

	sim_self_facts(s, node, &self);
	return balance_moves_at_once(&self, false);
}

/* Lets the target decide with its current numbers. */
static bool ours_accept(struct sim *s, uint32_t node, uint32_t job, uint32_t claimed)
{
	struct balance_view v;
	struct sim_view room;
	struct job_facts j;

	if (!view_for(s, node, VIEW_JOBS, &room, &v))
		return false;
	sim_job_facts(s, job, &j);
	return balance_accept(balancer_of(s, node), &v, &j, claimed);
}

/* Returns the load that @node (an index) reports to @to (a node number, or 0 for gossip). */
static uint32_t reported_load(struct sim *s, uint32_t node, uint32_t to)
{
	struct balance_view v;
	struct sim_view room;

	return view_for(s, node, VIEW_JOBS, &room, &v)
		       ? balance_exported(balancer_of(s, node), &v, to)
		       : 0;
}

static uint32_t ours_tells(struct sim *s, uint32_t node)
{
	return reported_load(s, node, 0);
}

/* Gives @node the current load of @from, as refusals and reports of a job's end do. */
static void hear_load_of(struct sim *s, uint32_t node, uint32_t from)
{
	struct node_facts f;

	if (!sim_is_reachable(s, node, from))
		return;
	sim_self_facts(s, from, &f);
	f.runnable = reported_load(s, from, node_number(node));
	balance_heard(balancer_of(s, node), sim_now_ms(s), &f);
}

static void ours_refused(struct sim *s, uint32_t node, uint32_t job, uint32_t to)
{
	hear_load_of(s, node, to);
	balance_refused(balancer_of(s, node), sim_now_ms(s), (uint64_t)job + 1, node_number(to));
}

static void ours_moved(struct sim *s, uint32_t node, uint32_t job, uint32_t to, bool ok,
		       double seconds, double memory)
{
	balance_moved(balancer_of(s, node), sim_now_ms(s), (uint64_t)job + 1, node_number(to), ok,
		      (uint32_t)(seconds * 1000), (uint32_t)memory);
}

/* The job's home also hears of the end. */
static void ours_forget(struct sim *s, uint32_t node, uint32_t job)
{
	uint32_t home = s->trace->jobs[job].home;

	balance_forget(balancer_of(s, node), (uint64_t)job + 1);
	balance_forget(balancer_of(s, home), (uint64_t)job + 1);
	if (home != node && s->c.nodes[home].alive)
		hear_load_of(s, home, node);
}

const struct sim_policy policy_ours = {
	.name = "ours",
	.help = "what mosixd does",
	.decides_after_move = true,
	.init = ours_init,
	.done = ours_done,
	.reported_tasks = ours_tells,
	.place = ours_place,
	.decide = ours_decide,
	.moves_at_once = ours_moves_at_once,
	.accept = ours_accept,
	.refused = ours_refused,
	.moved = ours_moved,
	.forget = ours_forget,
};
