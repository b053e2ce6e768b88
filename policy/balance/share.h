/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides what share of a service's new connections each of its servers gets: for the replicas of
 * mosix-run, and for the answers to HAProxy.
 */
#ifndef MOSIX_POLICY_BALANCE_SHARE_H
#define MOSIX_POLICY_BALANCE_SHARE_H

#include <stdint.h>

#include "policy/balance/facts.h"

#define SHARE_STANDARD 100u /* the weight of a server that has a standard CPU to itself */
#define SHARE_MAX 1000u

/*
 * Returns the weight, 1 … SHARE_MAX, of each of @servers servers on @n. It is the inverse of the
 * time in cost.h. @demand, in 1/1000 tasks, is the servers' own part of the node's load. It does
 * not count: a server would lose its share for having got it, and the weights would swing.
 */
uint32_t share_weight(const struct node_facts *n, uint32_t servers, uint32_t demand);

/* True if a weight has changed by more than the noise of the samples. */
bool share_has_changed(uint32_t before, uint32_t now);

#endif
