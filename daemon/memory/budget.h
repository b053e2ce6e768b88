/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes how much of this node's memory is left for further jobs. */
#ifndef MOSIX_DAEMON_MEMORY_BUDGET_H
#define MOSIX_DAEMON_MEMORY_BUDGET_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct copy;
struct mosixd;
struct node_facts;

struct memory_budget {
	uint32_t total_mib; /* that all jobs together may have, which excludes the reserve */
	/* After all that copies have or have declared; before grants. 0 while a copy lacks memory.
	 */
	uint32_t free_mib;
};

/* Reads the node's free memory anew. */
struct memory_budget memory_budget(struct mosixd *d);

/* For subscriptions.c. */
void memory_budget_describe_load(struct mosixd *d, uint32_t to, struct node_facts *facts);
void memory_budget_describe_start(struct copy *c, Mosix__GuestStartResult *result);

#endif
