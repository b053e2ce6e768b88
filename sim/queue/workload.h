/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The input that all queue policies get: equal nodes, and the jobs of a log. A job that is wider
 * than --part-nodes nodes, or than the cluster, becomes several parts, which start independently.
 */
#ifndef MOSIX_SIM_QUEUE_WORKLOAD_H
#define MOSIX_SIM_QUEUE_WORKLOAD_H

#include "policy/queue/rules.h"
#include "sim/conf.h"
#include "sim/queue/swf.h"

struct part {
	struct need need; /* on each of its nodes */
	uint32_t nodes;
	int64_t submit_ms, run_ms;
	uint32_t job;       /* index in the log */
	uint32_t home;      /* index of a node */
	uint32_t moved_mib; /* that a move has to copy */
};

struct workload {
	const struct sim_conf *conf;
	struct space node;  /* the size of each */
	struct part *parts; /* in the order of the log; the caller frees them */
	uint32_t count;
};

/* What a policy has made of a workload. */
struct outcome {
	int64_t *end_ms; /* of each part */
	uint64_t moves, messages;
	double held_cpu_s; /* that parts held while they waited for further nodes */
};

/* Returns 0, or a negative errno with a message. */
int workload_make(const struct sim_conf *c, const struct swf *log, struct workload *ret,
		  struct err *e);

#endif
