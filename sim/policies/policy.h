/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface of the policies that mosix-sim compares. A policy acts for one node at a time and
 * sees only what that node knows: its own numbers and what gossip has brought.
 */
#ifndef MOSIX_SIM_POLICIES_POLICY_H
#define MOSIX_SIM_POLICIES_POLICY_H

#include <stddef.h>
#include <stdint.h>

#include "policy/balance/facts.h"

struct sim;

/* A node's current knowledge. Valid until the next call of sim_view(). */
struct sim_view {
	struct node_facts self;         /* runnable: the leaving view */
	const struct node_facts *nodes; /* other nodes believed alive, freshest first */
	size_t node_count;
	uint32_t alive_count; /* nodes believed alive, this one included */
	const struct job_facts *jobs;
	size_t job_count;
};

struct sim_move {
	uint32_t job, to; /* indices of the job and the destination */
	uint32_t claimed; /* load index expected at the destination */
	bool for_load;    /* the move is for load, not for memory */
};

struct sim_policy {
	const char *name, *help;
	bool decides_after_move; /* call decide() after each move, too, not just once a second */
	/* Returns 0 or -ENOMEM. All callbacks except place() may be NULL. */
	int (*init)(struct sim *s);
	void (*done)(struct sim *s);
	/* Returns the tasks (in 1/1000) that @node reports. NULL means the exporting view. */
	uint32_t (*reported_tasks)(struct sim *s, uint32_t node);
	/* Returns the index of the node where a new job starts. */
	uint32_t (*place)(struct sim *s, uint32_t home, uint32_t job);
	/* Called once a second. Returns false if no job moves. */
	bool (*decide)(struct sim *s, uint32_t node, struct sim_move *ret);
	/* Returns how many jobs may leave @node at a time. NULL means one. */
	uint32_t (*moves_at_once)(struct sim *s, uint32_t node);
	bool (*accept)(struct sim *s, uint32_t node, uint32_t job, uint32_t claimed);
	void (*refused)(struct sim *s, uint32_t node, uint32_t job, uint32_t to);
	void (*moved)(struct sim *s, uint32_t node, uint32_t job, uint32_t to, bool ok,
		      double seconds, double memory);
	void (*forget)(struct sim *s, uint32_t node, uint32_t job);
};

#define SIM_POLICIES 9

extern const struct sim_policy policy_none, policy_random, policy_round_robin, policy_least_loaded,
	policy_two_choices, policy_epvm, policy_mosix, policy_mosix_best, policy_ours;
extern const struct sim_policy *const sim_policies[SIM_POLICIES];

/* The place() of policies that start every job at home. */
uint32_t policy_place_home(struct sim *s, uint32_t home, uint32_t job); /* assign_once.c */

/* Returns the bit of the named policy, all bits for "all", or 0 for an unknown name. */
uint32_t sim_policy_mask(const char *name, size_t len); /* policy.c */

/* Node numbers are indices plus one. */
static inline uint32_t node_number(uint32_t index)
{
	return index + 1;
}

static inline uint32_t node_index(uint32_t number)
{
	return number - 1;
}

#endif
