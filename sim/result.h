/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The measurements of one run of one policy. run.c fills them in, and sim/report/report.h prints
 * them. */
#ifndef MOSIX_SIM_RESULT_H
#define MOSIX_SIM_RESULT_H

#include "sim/knowledge/knowledge.h"

#define RESULT_POINTS 720 /* most points of a curve over time */

struct result_point {
	float seconds;
	float mean, spread, most; /* load per standard CPU, over all nodes */
};

struct result {
	const char *policy;
	uint32_t jobs, unfinished, lost; /* lost: restarts after a crash */
	float *slowdowns;                /* sorted; of jobs that ended */
	uint32_t slowdown_count;
	double mean, p50, p95, p99, worst; /* of the slowdowns */
	double mean_response;              /* seconds */
	double makespan, makespan_bound;   /* seconds; the bound is trace_lower_bound() */
	uint64_t remote_starts, moves, failed_moves, refused;
	uint64_t load_moves, useless_moves; /* useless_moves are a subset of load_moves */
	uint64_t memory_moves;
	uint64_t overloads, avoidable_overloads, ooms; /* how often memory was exceeded on a node */
	double full_seconds;                           /* node seconds with memory exceeded */
	struct result_point *points;
	uint32_t point_count;
	double mean_spread; /* mean of the points' standard deviations */
	struct know_stats gossip;
	double age_average, age_bound; /* by the formula, in steps */
	double bytes_per_node;         /* gossip bytes per node and second */
};

void result_done(struct result *r);

#endif
