/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A DNS query of a job, on its way to home (job/guest/tether/name_queries.h). */
#ifndef MOSIX_JOB_NAMES_DNS_H
#define MOSIX_JOB_NAMES_DNS_H

#include "common/net/flow.h"
#include "common/pack.h"

#define DNS_PORT 53

/* It travels up to the end of its datagram. */
struct dns_query {
	union socket_address server;
	uint8_t bytes[1500];
};

/* Sends the query in @data to its server, and waits some seconds. Fills the zeroed @ret, or fails.
 */
bool dns_ask(const uint8_t *data, size_t len, struct packer *ret);

#endif
