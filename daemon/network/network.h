/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's part in the networks of jobs (doc/networks.md). On every node it supervises
 * mosix-relay. As a job's home it gives out addresses and ports, has mosix-gateway publish the
 * ports, and spreads connections over replicas. No packet passes through the daemon.
 */
#ifndef MOSIX_DAEMON_NETWORK_NETWORK_H
#define MOSIX_DAEMON_NETWORK_NETWORK_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct mosixd;

/* Call it after the jobs are recovered. */
int network_new(struct mosixd *d, struct err *e);
void network_free(struct mosixd *d);
/* Applies a changed configuration. */
void network_reload(struct mosixd *d);
/* Returns 0 if a saved job could get its address back. */
int network_check_saved(struct mosixd *d, const Mosix__JobNetwork *n, struct err *e);

extern const struct subscriptions network_subscriptions;

#endif
