/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One run of mosix-sim: one policy on one trace, with the events in time order. Arrivals, ends and
 * moves happen at their exact time. Nodes sample, decide and gossip in ten groups, one group every
 * tenth of a second.
 */
#ifndef MOSIX_SIM_RUN_H
#define MOSIX_SIM_RUN_H

#include "sim/cluster.h"
#include "sim/knowledge/knowledge.h"
#include "sim/policies/policy.h"
#include "sim/result.h"

enum {
	SLOT_US = 100000,
	SLOTS = 10,     /* per second; a node samples and decides in one of them */
	STEP_SLOTS = 5, /* a node gossips in every fifth slot */
};

struct transit {
	int64_t at_us;
	uint32_t job;
	uint32_t serial; /* keeps events with equal times in order */
	struct transit_move {
		uint32_t from, to;
		double memory;            /* MiB reserved at the destination while the job runs */
		double copying, downtime; /* seconds */
		bool for_load;            /* the move is for the sake of load */
		bool ends_copying;        /* this event ends the copying, not the move */
	} move;
};

struct sim {
	const struct sim_conf *conf;
	const struct trace *trace;
	const struct sim_policy *policy;
	struct cluster c;
	const struct know_ops *know_ops;
	struct know *know;
	void *state;          /* of the policy */
	struct random random; /* of the policy */
	struct random noise;
	int64_t now_us, end_us;
	uint64_t slot;
	uint32_t next_job, next_fault; /* indices into the trace */
	uint32_t ended;
	/* heap of jobs that are starting remotely or moving */
	struct transit *transit;
	uint32_t transit_count, transit_serial;
	size_t transit_size;
	uint8_t *phase;  /* slot of each node */
	uint32_t *order; /* nodes sorted by phase */
	uint32_t order_first[SLOTS + 1];
	/* queue of jobs that only the limit of make -j holds back */
	uint32_t *ready;
	uint32_t ready_head, ready_count, running_count;
	uint32_t *outgoing; /* per node: number of jobs that are leaving */
	/* buffers for sim_view() */
	struct node_facts *facts;
	struct job_facts *job_facts;
	size_t job_facts_size;
	struct result *result;
	uint32_t tries;         /* earlier calls of place() for this job */
	uint32_t claimed;       /* set by place(): load index expected at the chosen node */
	double refused_seconds; /* time spent on requests that were refused */
	int error;
};

/* run.c */

/* Runs policy @p on trace @t. Returns 0 or -ENOMEM. Free @ret with result_done(). */
int sim_run(const struct sim_conf *c, const struct trace *t, const struct sim_policy *p,
	    struct result *ret);

/* ------------------------------------------------------------------ for policies (view.c) */

/*
 * sim_view() returns what @node knows now of other nodes (VIEW_NODES) and of its own jobs
 * (VIEW_JOBS), or NULL if out of memory.
 */
enum sim_view_of { VIEW_NODES = 1, VIEW_JOBS = 2, VIEW_ALL = 3 };
const struct sim_view *sim_view(struct sim *s, uint32_t node, enum sim_view_of of,
				struct sim_view *ret);
void sim_self_facts(const struct sim *s, uint32_t node, struct node_facts *ret);
void sim_job_facts(struct sim *s, uint32_t job, struct job_facts *ret);
/* Returns true if both nodes are up and no partition separates them. */
bool sim_is_reachable(const struct sim *s, uint32_t a, uint32_t b);
static inline int64_t sim_now_ms(const struct sim *s)
{
	return s->now_us / 1000;
}

/* ------------------------------------------------------------------ parts of a run */

/* run_job.c: starts, moves and ends of jobs */
void run_release(struct sim *s, uint32_t job);
void run_departed(struct sim *s, uint32_t job);
void run_arrived(struct sim *s, const struct transit *t);
void run_ended(struct sim *s, uint32_t job);
void run_move(struct sim *s, uint32_t node, const struct sim_move *m);
void run_crash(struct sim *s, uint32_t node);
int64_t transit_next(const struct sim *s);
struct transit transit_pop(struct sim *s);

/* run_slot.c: the work that nodes do each second */
void run_slot(struct sim *s);
/*
 * Lets the policy decide on a move from @node. Called each second, and when such a move has ended.
 */
void run_decide(struct sim *s, uint32_t node);
void run_check_memory(struct sim *s, uint32_t node, bool was_full, bool was_oom);

#endif
