/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries a job's DNS queries to the name server on its home's loopback, so that a lookup need not
 * bring the job home. There mosix-names asks the real server (job/names/dns.h).
 *
 * If the job names the server in each call, the guest takes the query from the held call, and
 * forges the reply's sender. The sends of a connected socket are not held. So connect() gives the
 * job a socket of a private net, in which the guest listens at the server's address. A move waits
 * until the job has closed that socket.
 *
 * A query may be lost, as on a network.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_NAME_QUERIES_H
#define MOSIX_JOB_GUEST_TETHER_NAME_QUERIES_H

#include "job/guest/daemon_connection.h"
#include "job/guest/tether/call_queue.h"

#define NAME_SERVERS_MAX 8

/* The owner sets the first two fields, and leaves the others zeroed. */
struct name_queries {
	struct daemon_connection *daemon;

	struct name_server {
		ev_io io;
		union socket_address address;
	} servers[NAME_SERVERS_MAX]; /* in the private net */
	size_t server_count;
	struct route *routes; /* of the latest queries; NULL before the first */
	uint64_t serial;
	ev_timer pause;
};

/* Carries out a VERDICT_QUERY. Returns 0, or a negative errno for the call. */
int name_queries_take(struct name_queries *q, const struct call *c, const struct name_query *what);
void name_queries_on_reply(const struct name_queries *q, const Mosix__NameLookup *m);

#endif
