/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixd's balancer. It gathers the facts for the policy (policy/balance/balance.h) and carries out
 * the policy's decisions. Each node decides for the copies that run on it, and moves one at a time:
 * it sends MoveRequest to the job's home and gets the result in MoveResult. The lower layers reach
 * the balancer through events; see subscriptions.c.
 */
#ifndef MOSIX_DAEMON_BALANCE_BALANCER_H
#define MOSIX_DAEMON_BALANCE_BALANCER_H

#include <stdbool.h>

#include "common/err.h"

struct mosixd;
struct node;
struct node_facts;

int balancer_new(struct mosixd *d, struct err *e);
void balancer_free(struct mosixd *d);
/* Applies a changed configuration. */
void balancer_reload(struct mosixd *d);

/* Gets the facts by which balancing judges @n. Returns false if it is unreachable or unknown. */
bool balancer_node_facts(const struct node *n, struct node_facts *ret);

extern const struct subscriptions balance_subscriptions;

#endif
