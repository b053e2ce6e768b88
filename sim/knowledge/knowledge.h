/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How the nodes in mosix-sim learn about each other. There are three implementations: the daemon's
 * own gossip (real_gossip.c), a model of it that is fast enough for 10,000 nodes (gossip_model.c),
 * and exact knowledge without delay (knowledge.c).
 */
#ifndef MOSIX_SIM_KNOWLEDGE_KNOWLEDGE_H
#define MOSIX_SIM_KNOWLEDGE_KNOWLEDGE_H

#include <stddef.h>
#include <stdint.h>

#include "policy/balance/facts.h"
#include "sim/conf.h"

struct sim;
struct know;

#define KNOW_AGE_BINS 512

struct know_stats {
	uint64_t messages, bytes; /* sent by all nodes */
	double node_seconds;      /* running time, summed over all nodes */
	/* Ages of the entries that nodes hold, in steps. */
	uint64_t ages[KNOW_AGE_BINS];
	uint64_t age_count;
	double age_sum;
	double max_sum; /* sum of each node's largest age, over max_count samples */
	uint64_t max_count;
	uint32_t window;
};

struct know_ops {
	/* The new object keeps its statistics in s->result->gossip. */
	struct know *(*new)(struct sim *s);
	void (*free)(struct know *k);
	/* Delivers all messages that are due by @us. */
	void (*deliver_until)(struct know *k, int64_t us);
	/* Runs one gossip step of @node; called twice a second. */
	void (*step)(struct know *k, uint32_t node);
	/* Sets the node's own facts; called once a second. */
	void (*set_facts)(struct know *k, uint32_t node, const struct node_facts *f);
	void (*down)(struct know *k, uint32_t node);
	void (*up)(struct know *k, uint32_t node);
	/* Copies @node's facts about the nodes that it believes alive, freshest first. */
	size_t (*view)(struct know *k, uint32_t node, struct node_facts *ret, size_t max);
	uint32_t (*alive_count)(struct know *k, uint32_t node);
	/* Adds the ages of @node's entries to the statistics. */
	void (*record_ages)(struct know *k, uint32_t node);
};

extern const struct know_ops know_exact, know_model, know_real;

/* Returns the implementation that the settings select. */
const struct know_ops *know_for(const struct sim_conf *c);

void know_count_age(struct know_stats *s, double steps);
void know_count_max(struct know_stats *s, double steps);

/*
 * Computes the average and the largest age, in steps, for @nodes nodes and @window entries. The
 * formula is from Amar, Barak, Drezner and Okun, for steps in which every node sends to a random
 * one.
 */
void know_formula(uint32_t nodes, uint32_t window, double *ret_average, double *ret_max);

/* Returns the entries per datagram for the value of --window, limited as in the daemon. */
uint32_t know_window(uint32_t setting);

#endif
