/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The entry point for mosixctl's requests. A request is answered here, or forwarded to the job's
 * home or to the node that it names. Users see only their own jobs; other users' jobs appear not to
 * exist.
 */
#ifndef MOSIX_DAEMON_API_REQUESTS_H
#define MOSIX_DAEMON_API_REQUESTS_H

#include <stdint.h>

#include "daemon/cluster/requester.h"
#include "proto/mosix.pb-c.h"

struct client;
struct mosixd;

void request_from_client(struct client *c, Mosix__Request *m);

int requests_on_forward(struct mosixd *d, uint32_t from, Mosix__Forward *m);
int requests_on_reply(struct mosixd *d, uint32_t from, Mosix__Reply *m);
int requests_on_guest_check_result(struct mosixd *d, uint32_t from, Mosix__GuestCheckResult *m);
/* Forgets the requests of a client that has disconnected. */
void requests_client_gone(struct mosixd *d, uint64_t client);

extern const struct subscriptions api_subscriptions;

#endif
