/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts and stops the network part of the daemon, and lists the messages and events to which it
 * reacts (daemon/base/events.h).
 */
#include <errno.h>

#include "common/cleanup.h"
#include "common/net/preamble.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/home/jobs.h"
#include "daemon/network/network.h"
#include "daemon/network/network_priv.h"

int network_new(struct mosixd *d, struct err *e)
{
	d->network = calloc(1, sizeof(*d->network));
	if (!d->network)
		return err_sys(e, -ENOMEM, "Cannot prepare the networks of jobs");
	gateway_init(d);
	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		if (job_has_network(j))
			d->network->pool =
				pool_of(j->spec->network->address, j->spec->network->prefix);
	relay_start(d);
	network_reload(d);
	return 0;
}

void network_free(struct mosixd *d)
{
	if (!d->network)
		return;
	agent_check_free(d);
	gateway_done(d);
	relay_stop(d);
	ports_free(d);
	free(steal_ptr(d->network));
}

void network_reload(struct mosixd *d)
{
	relay_configure(d);
	agent_check_listen(d);
	if (d->network->pool.prefix)
		gateway_update(d);
}

static void on_nodes_changed(struct mosixd *d)
{
	if (d->network)
		relay_configure(d);
}

static void on_connection(struct mosixd *d, const struct preamble *p, int *fd)
{
	if (p->kind == PREAMBLE_RELAY)
		relay_take_connection(d, steal_fd(fd));
}

static void on_second(struct mosixd *d)
{
	if (!d->network || !d->network->pool.prefix)
		return;
	replicas_update(d);
	gateway_tick(d);
}

static int admit_network(struct job *j, struct err *e)
{
	const int r = address_assign(j, e);

	return r < 0 ? r : ports_reserve(j, e);
}

static void on_job_gone(struct job *j)
{
	if (!j->d->network || !j->spec || !j->spec->network)
		return;
	if (j->network.routed_to)
		relay_route(j, 0);
	if (gateway_has_rules_for(j))
		gateway_update(j->d);
	if (j->spec->network->n_ports)
		ports_release_abandoned(j->d);
}

static void on_job_recorded(struct job *j)
{
	if (!j->d->network || !j->spec->network)
		return;
	if (job_has_network(j) && j->network.routed_to != j->copy.node)
		relay_route(j, j->copy.node);
	else if (!job_has_network(j) && j->network.routed_to)
		on_job_gone(j);
}

MESSAGE_HANDLER(replicas_on_serving)

static const struct message_handler messages[] = {
	{MOSIX__MSG_TYPE__MSG_GUEST_SERVING, call_replicas_on_serving},
	{0},
};

const struct subscriptions network_subscriptions = {
	.messages = messages,
	.nodes_changed = on_nodes_changed,
	.connection = on_connection,
	.sampled = on_second,
	.admit_network = admit_network,
	.network_wanted = gateway_begin_job,
	.job_recorded = on_job_recorded,
	.job_signalled = replicas_on_signal,
	.job_dropped = on_job_gone,
};
