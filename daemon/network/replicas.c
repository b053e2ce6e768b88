/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides what share of the new connections each replica gets (mosix-run --replicas). A replica
 * gets none until it listens, while it stands still, and from the moment that it is told to end.
 * The signal that ends it waits until its clients are done.
 */
#include <signal.h>

#include "daemon/balance/balancer.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/orders.h"
#include "daemon/network/network_priv.h"
#include "policy/balance/share.h"

#define NOTICE_MS 1000 /* for the gateway to change, and for the last client to be reported */
#define DRAIN_MS 10000
/* A replica that outlives its signal this long gets connections again. */
#define SURVIVOR_MS 30000

static bool is_replica(const struct job *j)
{
	return job_has_network(j) && j->spec->network->service;
}

static bool is_same_service(const struct job *a, const struct job *b)
{
	return is_replica(a) && is_replica(b) && a->spec->uid == b->spec->uid &&
	       a->spec->network->service == b->spec->network->service;
}

static bool takes_connections(const struct job *j)
{
	if (!job_runs(j) || j->life.is_killed || job_is_frozen(j, JOB_HELD | LIFE_STOPPED))
		return false;
	return !is_replica(j) || (j->network.listens && !j->network.retired_ms);
}

uint32_t replica_weight(const struct job *j)
{
	uint32_t servers = 1, demand = j->usage.demand;
	struct node_facts facts;

	if (!takes_connections(j) || !balancer_node_facts(nodes_find(j->d, j->copy.node), &facts))
		return 0;
	for (const struct job *o = jobs_first(j->d); o; o = o->hh.next) {
		if (o != j && o->copy.node == j->copy.node && is_same_service(o, j)) {
			servers += takes_connections(o);
			demand += o->usage.demand;
		}
	}
	return share_weight(&facts, servers, demand);
}

static void update_weight(struct job *j)
{
	const uint32_t weight = replica_weight(j);

	if (!share_has_changed(j->network.weight, weight))
		return;
	j->network.weight = weight;
	gateway_update(j->d);
}

static void update_retirement(struct job *j)
{
	struct job_network *n = &j->network;
	const int64_t age = clock_ms() - n->retired_ms;

	if (n->holds_signals && (age >= DRAIN_MS || (age >= NOTICE_MS && !n->busy))) {
		n->holds_signals = false;
		job_send_signals(j);
	}
	if (age >= DRAIN_MS + SURVIVOR_MS)
		n->retired_ms = 0;
}

void replicas_update(struct mosixd *d)
{
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!is_replica(j))
			continue;
		update_retirement(j);
		update_weight(j);
	}
}

int replicas_on_serving(struct mosixd *d, uint32_t from, Mosix__GuestServing *m)
{
	struct job *j = jobs_find(d, m->job);

	if (!j || !is_replica(j) || j->copy.gen != m->gen || j->copy.node != from)
		return 0;
	j->network.listens = m->listens;
	j->network.busy = m->busy;
	update_retirement(j);
	update_weight(j);
	return 0;
}

void replicas_on_signal(struct job *j, uint32_t signal)
{
	struct job_network *n = &j->network;

	if (!is_replica(j) ||
	    (signal != SIGTERM && signal != SIGINT && signal != SIGQUIT && signal != SIGKILL))
		return;
	/* A second signal means that the user does not want to wait. */
	n->holds_signals = signal != SIGKILL && !n->retired_ms && n->listens;
	n->retired_ms = clock_ms();
	update_weight(j);
}
