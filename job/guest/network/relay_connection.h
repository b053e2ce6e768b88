/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's connection to mosix-relay. Each message holds the copy's whole state, and the guest
 * keeps the device open, so a new relay carries on where a killed one stopped.
 */
#ifndef MOSIX_JOB_GUEST_NETWORK_RELAY_CONNECTION_H
#define MOSIX_JOB_GUEST_NETWORK_RELAY_CONNECTION_H

#include "common/net/flow.h"
#include "job/guest/job_copy.h"

struct relay_connection;

/* The copy as the relay is to see it; see RelayAttach. */
struct relay_report {
	Mosix__CopyState state;
	uint32_t other;
	int device;           /* the job's TUN device; -1 until the job exists */
	struct flow *closing; /* the connections that the job had closed when last frozen */
	size_t closing_count;
};

/* Borrows @report, and sends it to each new relay. */
struct relay_connection *relay_connection_new(const struct job_copy *copy,
					      const struct relay_report *report);
/* Sends the report, which has changed. */
void relay_connection_report(struct relay_connection *c);
/* Does the same and waits until the new state holds. Returns -ETIMEDOUT if the relay hangs. */
int relay_connection_report_and_wait(struct relay_connection *c);

#endif
