/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Forgets nodes that leave the cluster for good: this node drops them as soon as they are gone,
 * instead of listing them as left or dead for a while. Nodes in the map stay until the map changes.
 */
#ifndef MOSIX_DAEMON_CLUSTER_FORGET_H
#define MOSIX_DAEMON_CLUSTER_FORGET_H

#include "proto/mosix.pb-c.h"

struct mosixd;
struct requester;

/* Handles the request to forget node m->value, which is leaving or has left. Only for root. */
void forget_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m);

#endif
