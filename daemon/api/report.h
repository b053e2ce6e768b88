/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers the read-only requests about the daemon, the nodes and the jobs, for requests.c.
 * metrics.c uses the node states too.
 */
#ifndef MOSIX_DAEMON_API_REPORT_H
#define MOSIX_DAEMON_API_REPORT_H

#include <stdint.h>

#include "policy/gossip/gossip.h"

struct mosixd;
struct node;
struct requester;

/* Returns the state of @n as this node sees it. */
enum gossip_state report_state(const struct node *n);
/* Gets the age of @n's gossiped load in ms. Returns false for this node, or if there is none. */
bool report_age(const struct node *n, uint32_t *ret);

void report_status(struct mosixd *d, const struct requester *who);
void report_nodes(struct mosixd *d, const struct requester *who, bool with_history);
/*
 * Lists this home's jobs and other homes' copies here: the requester's own, or those of @all users.
 * A root's row sums its children, unless @tree is set or the requester is inside that family.
 */
void report_jobs(struct mosixd *d, const struct requester *who, bool all, bool tree, uint64_t from);

#endif
