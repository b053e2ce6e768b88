/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What users ask by mosixctl. Answered here, or by the home node of the job that it is about. A
 * user sees only his own jobs; to him all others do not exist.
 */
#ifndef MOSIX_DAEMON_API_REQUESTS_H
#define MOSIX_DAEMON_API_REQUESTS_H

#include "daemon/cluster/requester.h"
#include "proto/mosix.pb-c.h"
#include <stdbool.h>
#include <stdint.h>

struct client;
struct mosixd;
struct node;

void request_from_client(struct client *c, Mosix__Request *m);

int requests_on_forward(struct mosixd *d, uint32_t from, Mosix__Forward *m);
int requests_on_reply(struct mosixd *d, uint32_t from, Mosix__Reply *m);
int requests_on_checked(struct mosixd *d, uint32_t from, Mosix__GuestChecked *m);
/* Forgets the requests of a client that has disconnected. */
void requests_client_gone(struct mosixd *d, uint64_t client);

extern const struct subscriptions api_subscriptions;

#endif
