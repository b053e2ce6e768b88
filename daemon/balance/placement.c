/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the node for a new job of this home, and decides whether this node admits a job that
 * another node's balancer sends. policy/balance/placement.c does the arithmetic.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "daemon/balance/admin_priv.h"
#include "daemon/balance/balancer_priv.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/usage.h"
#include "daemon/home/family.h"
#include "daemon/home/jobs.h"
#include "daemon/home/start/spec.h"
#include "daemon/moves/move.h"
#include "daemon/sample/sample.h"
#include "job/container/descriptor_spec.h"
#include "policy/family/split.h"

#define SPLIT_LOAD_MS 10000 /* for which samples may show the work for a split */
#define SERVING_TASKS 3     /* mosixd, mosix-mfsd, and the root's guest with its search */

static void fill_request(const struct mosixd *d, const Mosix__JobStart *m, struct place_request *rq)
{
	const Mosix__JobSpec *s = m->spec;

	*rq = (struct place_request){
		.best = m->best,
		.any_home = job_spec_allows(s, d->config.self) && !d->admin.drain,
		.job.job = s->job,
		.job.home = d->config.self,
		.job.demand = DEMAND_EXPECTED,
		.job.mem_hint = mib(s->memory_hint),
		.job.job_class = (uint8_t)s->job_class,
		.job.allowed = s->allowed,
		.job.allowed_count = (uint32_t)s->n_allowed,
	};
	if (s->cpu_bound)
		rq->job.flags |= JOB_CPU_BOUND;
	if (s->io_bound)
		rq->job.flags |= JOB_IO_BOUND;
}

/* Checks the policy's choice against this node's own knowledge, because gossip may be stale. */
static bool can_start_on(struct mosixd *d, const Mosix__JobStart *m, uint32_t node)
{
	struct node *n = nodes_find(d, node);

	if (!node_is_reachable(n) || !job_spec_allows(m->spec, node) ||
	    job_spec_check_node(m->spec, n, NULL) < 0 ||
	    !compatibility_can_start(n, job_spec_cpu_need(m->spec)))
		return false;
	return node != d->config.self || !d->admin.drain;
}

/* Returns a node for @m that has a link but has not told its load yet, or 0. */
static uint32_t find_newcomer(struct mosixd *d, const Mosix__JobStart *m)
{
	struct node_facts facts;

	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (node_is_linked(n) && !balancer_node_facts(n, &facts) &&
		    can_start_on(d, m, n->number))
			return n->number;
	return 0;
}

/* Chooses home if the job may start there, and else a node that the policy does not know yet. */
static int fall_back(struct mosixd *d, const Mosix__JobStart *m, uint32_t *ret,
		     struct balance_decision *ret_decision, struct err *e)
{
	const bool at_home = !copies_drain_refuses(d, d->config.self, m->spec, 0) &&
			     (job_spec_allows(m->spec, d->config.self) || m->or_home);

	*ret = ret_decision->to = at_home ? d->config.self : find_newcomer(d, m);
	if (*ret)
		return 0;
	for (struct node *n = d->admin.drain ? nodes_first(d) : NULL; n; n = n->hh.next)
		if (node_is_reachable(n) && job_spec_avoids_cpu(m->spec, n))
			return err_set(e, -EAGAIN,
				       "%s is drained, and no other node can take the job now. %s "
				       "is left out, because " JOB_OTHER_CPU,
				       node_title(d, d->config.self), node_title(d, n->number));
	if (d->admin.drain)
		return err_set(e, -EAGAIN,
			       "%s is drained, and no other node can take the job now (see "
			       "mosixctl nodes)",
			       node_title(d, d->config.self));
	return err_set(e, -EAGAIN,
		       "None of the nodes that the job may run on can take it now (see "
		       "mosixctl nodes)");
}

/* True if another replica of the service of @s is on @node. */
static bool has_sibling(struct mosixd *d, const Mosix__JobSpec *s, uint32_t node)
{
	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		if (j->copy.node == node && j->id != s->job && j->spec && j->spec->network &&
		    j->spec->network->service == s->network->service && !job_has_ended(j))
			return true;
	return false;
}

/*
 * Places a replica on the best node that has none of its service, because idle replicas make no
 * load that would keep them apart. Returns false if no such node can take it.
 */
static bool place_apart(struct mosixd *d, const Mosix__JobSpec *s, const struct balance_view *v,
			struct place_request rq, struct balance_decision *ret)
{
	_cleanup_free_ uint32_t *free_nodes = NULL;
	uint32_t count = 0;

	if (!s->network || !s->network->service)
		return false;
	free_nodes = calloc(v->node_count + 1, sizeof(*free_nodes));
	for (size_t i = 0; free_nodes && i <= v->node_count; i++) {
		const uint32_t node = i < v->node_count ? v->nodes[i].node : d->config.self;

		if (job_spec_allows(s, node) && !has_sibling(d, s, node))
			free_nodes[count++] = node;
	}
	if (!count)
		return false;
	node_numbers_sort(free_nodes, count);
	rq.job.allowed = free_nodes;
	rq.job.allowed_count = count;
	rq.any_home = rq.any_home && !has_sibling(d, s, d->config.self);
	balance_place(d->balancer->policy, v, &rq, ret);
	return ret->reason != BALANCE_STAYS_NOWHERE;
}

static bool takes_children(const struct node *n, const Mosix__JobSpec *spec)
{
	return !spec->automatic ||
	       exports_access(&n->d->config.exports, n->number, "/dev/shm") == EXPORT_WRITE;
}

static bool can_take_running(const struct balance_view *v, const struct node_facts *n)
{
	return !((v->self->flags | n->flags) & NODE_NO_MOVES) &&
	       v->fits(v->arg, &(struct job_facts){.age_ms = 1}, n);
}

/*
 * Returns the load that splits and the calls of split workers may cause here. If that counted, each
 * worker that has left would drive the next one away, until home is idle and they all come back.
 */
static uint32_t work_for_splits(struct mosixd *d, uint64_t root, int64_t now_ms)
{
	unsigned int workers = 0;

	if (now_ms < d->balancer->splits_until_ms)
		return UINT32_MAX;
	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		workers += j->spec->split && j->spec->parent == root;
	return DEMAND_EXPECTED * MIN(workers, SERVING_TASKS);
}

/* Counts the busy processes of the root, without the one that @m places. */
static uint32_t count_root_tasks(const Mosix__JobStart *m, const struct node_facts *home)
{
	const uint32_t rivals = MIN(m->rivals, UINT16_MAX);

	if (!m->spec->split)
		return rivals + family_count_stayers(family_host_of(m->spec));
	return rivals +
	       (m->spec->split->fetches_tasks ? split_dispatch_tasks(rivals, home->cpus) : 0);
}

/* Leaves out the nodes that take no children, and counts the root's processes as they are now. */
static void view_for_child(struct mosixd *d, const Mosix__JobStart *m, struct balance_view *v)
{
	struct balancer *b = d->balancer;
	const uint64_t root = family_host_of(m->spec);
	size_t count = 0;

	for (size_t i = 0; i < v->node_count; i++)
		if (takes_children(nodes_find(d, b->nodes[i].node), m->spec) &&
		    (!m->spec->split || can_take_running(v, &b->nodes[i])))
			b->nodes[count++] = b->nodes[i];
	v->node_count = count;
	/* A split costs too much to swap the loads of two full nodes. MAX() stops an overflow. */
	for (struct node_facts *n = b->nodes; m->spec->split && n < b->nodes + count; n++)
		if (n->runnable >= n->cpus)
			n->runnable = MAX(n->runnable, n->runnable + DEMAND_EXPECTED / 2);
	for (size_t i = 0; m->spec->automatic && i < v->job_count; i++) {
		const struct job *j = jobs_find(d, b->jobs[i].job);

		if (b->jobs[i].job == root)
			b->jobs[i].demand = DEMAND_EXPECTED * count_root_tasks(m, v->self);
		else if (j && j->spec->split && j->copy.gen == 1)
			b->jobs[i].demand = 0; /* it is leaving */
		else
			continue;
		/* A young job would count as one process at least. */
		b->jobs[i].here_ms = INT32_MAX;
		if (b->jobs[i].job != root)
			b->splits_until_ms = v->now_ms + SPLIT_LOAD_MS;
	}
	v->own_work = m->spec->split ? work_for_splits(d, m->spec->parent, v->now_ms) : 0;
}

/* A split is a move, so even a node that the user has named needs the features of this CPU. */
static bool has_cpu_for(const Mosix__JobSpec *s, struct node *n)
{
	return compatibility_can_start(n, job_spec_cpu_need(s)) &&
	       (!s->split || !node_info(n) ||
		compatibility_check_saved(n->d->own_info, n, NULL, NULL) == 0);
}

static void leave_out_other_cpus(struct mosixd *d, const Mosix__JobSpec *s, struct balance_view *v)
{
	struct node_facts *nodes = d->balancer->nodes;
	size_t count = 0;

	for (size_t i = 0; i < v->node_count; i++)
		if (has_cpu_for(s, nodes_find(d, nodes[i].node)))
			nodes[count++] = nodes[i];
	v->node_count = count;
}

int balancer_place_job(struct mosixd *d, const Mosix__JobStart *m, uint32_t *ret,
		       struct balance_decision *ret_decision, struct err *e)
{
	struct balance_decision dec = {.reason = BALANCE_ONLY, .to = d->config.self};
	struct place_request rq;
	struct balance_view v;

	*ret_decision = dec;
	if (admin_is_balancing_off(d) && !m->best && !d->admin.drain &&
	    job_spec_allows(m->spec, d->config.self)) {
		*ret = d->config.self;
		ret_decision->reason = BALANCE_STAYS_OFF;
		return 0;
	}
	if (m->spec->memory_hint)
		sample_refresh_memory(d);
	if ((m->spec->parent ? balancer_view(d, &v) : balancer_view_short(d, &v)) < 0)
		return fall_back(d, m, ret, ret_decision, e);
	if (m->spec->parent)
		view_for_child(d, m, &v);
	leave_out_other_cpus(d, m->spec, &v);
	v.fits = NULL; /* it is about moves */
	fill_request(d, m, &rq);
	if (!place_apart(d, m->spec, &v, rq, &dec))
		balance_place(d->balancer->policy, &v, &rq, &dec);
	if (m->spec->automatic && dec.to == d->config.self)
		balance_forget(d->balancer->policy, m->spec->job); /* it becomes a stayer */
	if (!can_start_on(d, m, dec.to))
		return fall_back(d, m, ret, ret_decision, e);
	*ret_decision = dec;
	*ret = dec.to;
	return 0;
}

static bool has_free_cpu(const struct node_facts *n)
{
	return n->runnable <= MAX(n->cpus, DEMAND_EXPECTED) - DEMAND_EXPECTED / 2;
}

/* True if the processes of the child @j would find a CPU that they lack now. */
static bool has_room_to_spread(const struct job *j)
{
	struct mosixd *d = j->d;
	const bool may_use_home = job_spec_allows(j->spec, d->config.self);
	struct node_facts facts;

	if (may_use_home && admin_is_balancing_off(d))
		return false;
	advertised_load_facts(d, 0, &facts);
	if (may_use_home && has_free_cpu(&facts))
		return true;
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (!n->self && n->number != j->copy.node && node_is_reachable(n) &&
		    job_spec_allows(j->spec, n->number) && takes_children(n, j->spec) &&
		    compatibility_can_start(n, job_spec_cpu_need(j->spec)) &&
		    balancer_node_facts(n, &facts) &&
		    !(facts.flags & (NODE_NO_GUESTS | NODE_DRAINING)) && has_free_cpu(&facts))
			return true;
	return false;
}

void balancer_on_child_crowded(struct job *j)
{
	const struct job *root = jobs_find(j->d, j->spec->parent);

	if (root && !root->spec->lock && !j->d->admin.stay && !j->d->admin.drain &&
	    pull_may_spread(j) && has_room_to_spread(j))
		pull_to_spread(j);
}

void balancer_on_place_refused(struct mosixd *d, uint64_t job, uint32_t node)
{
	balance_refused(d->balancer->policy, clock_ms(), job, node);
}

void balancer_on_job_dropped(struct job *j)
{
	struct mosixd *d = j->d;

	if (d->balancer && !d->stopping)
		balance_forget(d->balancer->policy, j->id);
}

/* True if a job of @memory_mib would take what is declared or granted, or what jobs wait for. */
static bool is_reserved_for_others(struct mosixd *d, uint32_t memory_mib)
{
	struct node_facts own;

	sample_refresh_memory(d);
	advertised_load_facts(d, 0, &own);
	return sample_is_starved(d) ||
	       (own.mem_promised && (uint64_t)own.mem_promised + memory_mib > own.mem_free);
}

int balancer_admit_job(struct mosixd *d, const struct job_facts *j, uint32_t claimed, struct err *e)
{
	const char *title = node_title(d, d->config.self);
	struct balance_view v;

	if (d->admin.drain)
		return err_set(e, -EAGAIN, "%s is being drained", title);
	if (j->home == d->config.self && j->age_ms && is_reserved_for_others(d, j->memory))
		return err_set(e, -EAGAIN, "other jobs need the memory of %s", title);
	if (j->home == d->config.self)
		return 0;
	if (j->job_class <= JOB_CLASS_MAX && !(d->config.conf.guest_classes & 1u << j->job_class))
		return err_set(e, -EPERM, "%s takes no jobs of class %u", title, j->job_class);
	sample_refresh_memory(d);
	if (balancer_view_self(d, &v) < 0)
		return err_set(e, -ENOMEM, "%s is out of memory", title);
	if (!balance_accept(d->balancer->policy, &v, j, claimed))
		return err_set(e, -EAGAIN, "%s is busier than the sender expected", title);
	return 0;
}

void balancer_describe_load(struct mosixd *d, uint32_t to, struct node_facts *facts)
{
	struct balance_view v;

	if (d->balancer && balancer_view_self(d, &v) == 0)
		facts->runnable = balance_exported(d->balancer->policy, &v, to);
}
