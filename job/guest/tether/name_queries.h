/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries a job's DNS queries to the name server on its home's loopback, so that a lookup need not
 * bring the job home. The job gets a socket of a private net in place of its own. The guest listens
 * there at the server's address, and mosix-names asks the real one (job/names/dns.h).
 *
 * A query may be lost, as on a network. A move waits until the job has closed the socket.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_NAME_QUERIES_H
#define MOSIX_JOB_GUEST_TETHER_NAME_QUERIES_H

#include "job/guest/daemon_connection.h"
#include "job/guest/tether/call_queue.h"

#define NAME_SERVERS_MAX 8

/* The owner sets the first two fields, and leaves the others zeroed. */
struct name_queries {
	const struct job_copy *copy;
	struct daemon_connection *daemon;

	struct name_server {
		ev_io io;
		union socket_address address;
	} servers[NAME_SERVERS_MAX];
	size_t server_count;
	uint64_t serial;
	unsigned int recent; /* queries until @recent_until */
	ev_tstamp recent_until;
};

/* Prepares for the call of a VERDICT_QUERY. Returns 0 if that can go on, or a negative errno. */
int name_queries_admit(struct name_queries *q, const struct call *c);
void name_queries_on_reply(const struct name_queries *q, const Mosix__NameLookup *m);

#endif
