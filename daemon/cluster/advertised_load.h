/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The load that this node advertises: in gossip, in each Ping, when it refuses a job, and to the
 * home of a job that has ended.
 */
#ifndef MOSIX_DAEMON_CLUSTER_ADVERTISED_LOAD_H
#define MOSIX_DAEMON_CLUSTER_ADVERTISED_LOAD_H

#include "policy/balance/facts.h"
#include "proto/mosix.pb-c.h"

struct mosixd;

/* Return the load as advertised to node @to, or to all nodes if @to is 0. */
void advertised_load_facts(struct mosixd *d, uint32_t to, struct node_facts *ret);
void advertised_load_fill(struct mosixd *d, uint32_t to, Mosix__Load *ret);
/* Sends the load to @node at once, in an extra Ping. */
void advertised_load_send(struct mosixd *d, uint32_t node);
void load_from_facts(const struct node_facts *f, Mosix__Load *ret);
/* Copies only the numbers, so @to shares no memory with @from. */
void load_copy(Mosix__Load *to, const Mosix__Load *from);
/* Copies only the counts of waiting and parked jobs, which gossip does not carry. */
void load_copy_queue(Mosix__Load *to, const Mosix__Load *from);

#endif
