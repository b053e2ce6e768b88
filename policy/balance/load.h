/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The load index and the smoothing of samples, for the daemon's samplers and the simulator.
 *
 * To prevent ping-pong, a node keeps two views of its own load: it underestimates the load when it
 * looks for relief (leaving) and overestimates it towards other nodes (exporting). Only the classic
 * rule in sim/ uses the exporting view; mosixd reports balance_exported().
 *
 * Source: MOSIX for Linux (load balancing), as described in Barak, Guday, Wheeler, "The MOSIX
 * Distributed Operating System", and its descendants.
 */
#ifndef MOSIX_POLICY_BALANCE_LOAD_H
#define MOSIX_POLICY_BALANCE_LOAD_H

#include "policy/balance/facts.h"

struct load_views {
	uint32_t leaving; /* runnable tasks in 1/1000: falls at once, rises as (5 old + 3 new)/8 */
	uint32_t exporting; /* rises at once, falls as (7 old + new)/8 */
	bool primed;        /* false: nothing sampled yet, the first sample counts fully */
};

/* Adds a sample to both views. Call it once a second; @runnable is in 1/1000. */
void load_sample(struct load_views *v, uint32_t runnable);

/* Smooth a job's numbers: (5 old + 3 new)/8 for demand, (3 old + new)/4 for CPU use. */
uint32_t load_smooth_demand(uint32_t old, uint32_t sample);
uint32_t load_smooth_used(uint32_t old, uint32_t sample);
/*
 * Smooths a job's growth. @sample is the mean over @ms, and (3 old + new)/4 applies once per second
 * of that, because a guest reports a sleeping job less and less often.
 */
uint64_t load_smooth_growth(uint64_t old, uint64_t sample, int64_t ms);

/*
 * Returns true if the node's own users need it. That begins when tasks other than @guests take half
 * of its CPUs, and ends when they take less than a quarter. @was is the previous result.
 */
bool load_is_owner_busy(bool was, const struct node_facts *n, uint64_t guests);

/*
 * Returns true if memory is short, judging by pressure rather than by free memory. @stalled is the
 * share of time, in 1/1000 and smoothed like CPU use, in which some task waits for memory. The
 * shortage begins at a tenth and ends below a fortieth. While a quarter of the memory is free,
 * stalls come from some lower limit and do not count. @was is the previous result.
 */
bool load_is_memory_low(bool was, const struct node_facts *n, uint32_t stalled);
/* Returns the memory that a node keeps free. @setting_mib is memory_reserve; 0: the default. */
uint32_t load_reserve_mib(uint32_t total_mib, uint32_t setting_mib);

/* Returns CPUs times speed, in 1/1000 standard CPUs; at least 1. */
uint32_t node_capacity(const struct node_facts *n);
/* Returns LOAD_STANDARD · runnable / CPUs / (speed / SPEED_STANDARD). */
uint32_t load_index(const struct node_facts *n);
/* Returns the load index with @more tasks added (in 1/1000; may be negative). */
uint32_t load_index_with(const struct node_facts *n, int64_t more);

#endif
