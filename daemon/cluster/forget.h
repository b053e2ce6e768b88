/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Nodes that leave for good: this node drops them from its table as soon as they are gone, instead
 * of showing them as left or dead for a time. Nodes of the map stay until the map changes.
 */
#ifndef MOSIX_DAEMON_CLUSTER_FORGET_H
#define MOSIX_DAEMON_CLUSTER_FORGET_H

#include "proto/mosix.pb-c.h"

struct mosixd;
struct requester;

/* The node with the number m->value leaves, or has left. Only for root. */
void forget_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m);

#endif
