/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the view from which the policy decides (struct balance_view). The facts about this node
 * and its copies come from samples, those about other nodes from their Load messages and from
 * gossip. The view also has two callbacks, through which the policy asks whether the CPU of a node
 * suits a job (can_run_on(), can_return_from()).
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "daemon/balance/admin_priv.h"
#include "daemon/balance/balancer.h"
#include "daemon/balance/balancer_priv.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/copy_memory.h"
#include "daemon/copies/usage.h"
#include "daemon/sample/sample.h"

/* MiB/s. A copy that is frozen for memory must move only to a node where it can grow. */
#define FROZEN_GROWTH 48
#define CPU_REFUSALS_MAX 3

/* ------------------------------------------------------------------ jobs */

/* A short view keeps this many resting copies, so on most nodes it sees at once when one wakes. */
#define RESTING_MAX 32u

struct asked_move *balancer_find_asked(struct balancer *b, struct copy_key copy)
{
	for (struct asked_move *a = b->asked; a < b->asked + b->asked_count; a++)
		if (a->job == copy.job && a->gen == copy.gen)
			return a;
	return NULL;
}

static uint32_t flags_of(const struct copy *c)
{
	const struct copy_settings *settings = &c->settings;
	uint32_t flags = 0;

	if (settings->lock)
		flags |= JOB_LOCKED;
	if (settings->frozen || c->awaits_memory)
		flags |= JOB_FROZEN;
	if (settings->stay)
		flags |= JOB_STAYS;
	if (c->state != MOSIX__GUEST_STATE__GUEST_RUNNING || c->move_number ||
	    balancer_find_asked(c->d->balancer, c->key))
		flags |= JOB_MOVING;
	if (!settings->received || balancer_pause_s(c) ||
	    !node_is_reachable(nodes_find(c->d, jobid_home(c->key.job))))
		flags |= JOB_UNMOVABLE;
	if (settings->pulled_until_usec > clock_usec())
		flags |= JOB_PULLED;
	if (settings->cpu_bound)
		flags |= JOB_CPU_BOUND;
	if (settings->io_bound)
		flags |= JOB_IO_BOUND;
	return flags;
}

void balancer_job_facts(const struct copy *c, struct job_facts *ret)
{
	int64_t age = (clock_usec() - c->settings.born_usec) / 1000;

	copy_usage_facts((struct copy *)c, ret);
	ret->flags |= flags_of(c);
	ret->mem_hint = copy_reserved_mib(c);
	if (c->awaits_memory)
		ret->growth = FROZEN_GROWTH;
	if (!c->settings.received)
		return;
	age *= c->d->balancer->age_factor;
	ret->age_ms = age < INT32_MAX ? (uint32_t)age : INT32_MAX;
	ret->job_class = c->settings.job_class;
	ret->allowed = c->settings.allowed;
	ret->allowed_count = c->settings.allowed_count;
}

void balancer_list_copy(const struct copy *c)
{
	struct balancer *b = c->d->balancer;

	if (ARRAY_RESERVE(b->listed, b->listed_max, b->listed_count + 1) < 0)
		b->is_list_complete = false;
	else
		b->listed[b->listed_count++] = c;
}

void balancer_unlist_copy(const struct copy *c)
{
	struct balancer *b = c->d->balancer;

	for (size_t i = b->listed_count; i-- > 0;)
		if (b->listed[i] == c)
			b->listed[i] = b->listed[--b->listed_count];
}

static void list_copies(struct mosixd *d)
{
	unsigned int resting = 0;

	d->balancer->listed_count = 0;
	d->balancer->is_list_complete = true;
	for (struct copy *c = copies_first(d); c; c = c->hh.next) {
		struct job_facts facts;

		balancer_job_facts(c, &facts);
		if (!balance_is_resting(&facts) || resting++ < RESTING_MAX)
			balancer_list_copy(c);
	}
}

static void visit_copies(struct mosixd *d, bool is_short, copy_visitor *visit, void *arg)
{
	const struct balancer *b = d->balancer;

	if (is_short && b && b->is_list_complete) {
		for (size_t i = 0; i < b->listed_count; i++)
			visit(arg, b->listed[i]);
		return;
	}
	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		visit(arg, c);
}

void balancer_visit_short(struct mosixd *d, copy_visitor *visit, void *arg)
{
	visit_copies(d, true, visit, arg);
}

static void add_job(void *view, const struct copy *c)
{
	struct balance_view *v = view;

	if (c->state != MOSIX__GUEST_STATE__GUEST_ENDED && !c->discarded)
		balancer_job_facts(c, &c->d->balancer->jobs[v->job_count++]);
}

static int fill_jobs(struct mosixd *d, struct balance_view *v, bool is_short)
{
	struct balancer *b = d->balancer;
	const int r = ARRAY_RESERVE(b->jobs, b->job_max, copies_count(d));

	if (r < 0)
		return r;
	/* Tests age jobs faster, so that they need not wait until a move pays. */
	b->age_factor = TEST_NUMBER("balance/age-factor", 1);
	v->jobs = b->jobs;
	visit_copies(d, is_short, add_job, v);
	return 0;
}

/* ------------------------------------------------------------------ nodes */

/* A Load message, which comes once a second, counts as fresh up to this age. */
#define LOAD_FRESH_MS 1500u

/*
 * Fills @ret from the node's last Load message or, if the link is down and gossip knows the node,
 * from gossip. Returns false if too little is known.
 */
static bool facts_from_load_or_gossip(const struct node *n, struct node_facts *ret)
{
	const Mosix__Load *l = &n->load;
	const Mosix__NodeInfo *info = node_info(n);

	if (!n->peer && gossip_io_facts(n, ret))
		return true;
	if (!l->has_cpus || !l->has_runnable || !info)
		return false;
	*ret = (struct node_facts){
		.node = n->number,
		.flags = l->flags,
		.cpus = l->cpus,
		.cores = l->cores,
		.speed = l->speed,
		.runnable = l->runnable,
		.mem_total = (uint32_t)(l->memory_total >> 20),
		.mem_free = mib(l->memory_free) - MIN(mib(l->memory_free), l->promised_mib),
		.guests = (uint16_t)l->guests,
		.jobs = (uint16_t)l->jobs,
		.classes = (uint8_t)l->classes,
		.cpu_class = l->cpu_class,
		.age_ms = (uint32_t)((clock_usec() - n->load_usec) / 1000),
	};
	if (info->criu_problem && info->criu_problem[0])
		ret->flags |= NODE_NO_MOVES;
	return true;
}

/*
 * Fills @ret with the best facts about @n. A fresh Load message wins, because it is computed for
 * this node. Otherwise the newer of Load and gossip wins. Without a link, Load is only a fallback.
 */
static bool best_facts(const struct node *n, struct node_facts *ret)
{
	struct node_facts gossip;
	bool have_facts = facts_from_load_or_gossip(n, ret);

	if (have_facts && ret->age_ms <= LOAD_FRESH_MS)
		return true;
	if (!gossip_io_facts(n, &gossip) || (have_facts && gossip.age_ms >= ret->age_ms))
		return have_facts;
	*ret = gossip;
	return true;
}

bool balancer_node_facts(const struct node *n, struct node_facts *ret)
{
	if (n && n->self)
		*ret = *sample_facts(n->d);
	return node_is_reachable(n) && (n->self || best_facts(n, ret));
}

uint32_t balancer_owner_tasks(struct mosixd *d)
{
	return d->balancer->owner.leaving;
}

void balancer_on_sampled(struct mosixd *d)
{
	load_sample(&d->balancer->owner, sample_details(d)->owner_tasks);
	list_copies(d);
	admin_publish_flags(d);
}

static int fill_nodes(struct mosixd *d, struct balance_view *v)
{
	struct balancer *b = d->balancer;
	size_t n = 0;
	int r;

	r = ARRAY_RESERVE(b->nodes, b->node_max, nodes_count(d));
	if (r < 0)
		return r;
	for (struct node *i = nodes_first(d); i; i = i->hh.next)
		if (!i->self && balancer_node_facts(i, &b->nodes[n]))
			n++;
	v->nodes = b->nodes;
	v->node_count = n;
	v->cluster = gossip_io_alive(d);
	return 0;
}

/* True if gossip says that the node's criu works, which it did not at our last link to it. */
static bool has_new_criu(const struct node *n, const struct node_facts *node)
{
	return node_info(n) && node_info(n)->criu_problem && !(node->flags & NODE_NO_MOVES);
}

/* Most reasons for such a refusal last, and each try may stop the job. */
static bool avoids_cpu(struct mosixd *d, uint64_t job, const struct node *n)
{
	const struct cpu own = cpu_of_node(d->own_info);

	if (!compatibility_is_other_kind(&own, n))
		return false;
	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		if (c->key.job == job && c->stuck.cpu_refusals >= CPU_REFUSALS_MAX)
			return true;
	return false;
}

/*
 * Assumes that a running job relies on this node's CPU features. It may rely on more: its home
 * knows where else it has run, and refuses an unsuitable node.
 */
static bool can_run_on(void *arg, const struct job_facts *job, const struct node_facts *node)
{
	struct mosixd *d = arg;
	struct node *n = nodes_find(d, node->node);

	/* Age 0 marks a job that is about to start (balance.h): it relies on no CPU feature yet. */
	if (job->age_ms == 0)
		return true;
	if (avoids_cpu(d, job->job, n))
		return false;
	if (n && node_info(n) && !has_new_criu(n, node))
		return compatibility_check(nodes_find(d, d->config.self), n, NULL, NULL) == 0;
	if (node->cpu_class == sample_facts(d)->cpu_class)
		return true;
	/* The class also counts flags of firmware and kernel. A link brings the details. */
	if (n && link_can_be_made(n))
		link_make(n);
	return false;
}

/* Assumes that a new job relies on all CPU features of the node where it starts. */
static bool can_return_from(void *arg, const struct node_facts *node)
{
	struct mosixd *d = arg;
	const struct node *n = nodes_find(d, node->node);

	return !n || has_new_criu(n, node) ||
	       compatibility_check(n, nodes_find(d, d->config.self), NULL, NULL) != -ENOTSUP;
}

static int fill_self(struct mosixd *d, struct balance_view *ret, bool is_short)
{
	*ret = (struct balance_view){
		.now_ms = clock_ms(),
		.self = sample_facts(d),
		.drain = d->admin.drain,
		.expel = admin_must_expel(d),
		.off = admin_is_balancing_off(d),
		.in_parallel = d->admin.drain || evacuation_is_expelling(d),
		.fits = can_run_on,
		.returns = can_return_from,
		.arg = d,
	};
	PUBLISH(d, count_granted, d, &ret->granted_mib);
	return fill_jobs(d, ret, is_short);
}

int balancer_view_self(struct mosixd *d, struct balance_view *ret)
{
	return fill_self(d, ret, true);
}

int balancer_view_short(struct mosixd *d, struct balance_view *ret)
{
	int r = fill_self(d, ret, true);

	return r < 0 ? r : fill_nodes(d, ret);
}

int balancer_view(struct mosixd *d, struct balance_view *ret)
{
	int r = fill_self(d, ret, false);

	return r < 0 ? r : fill_nodes(d, ret);
}
