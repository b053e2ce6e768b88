/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The machines of mosix-sim. Jobs share their node's CPUs evenly, no job uses more than one CPU,
 * and all jobs of a node slow down while its memory is exceeded. They also share the loss when some
 * of them run on hyperthreads of one core.
 *
 * All jobs of a node run at the same rate, so each node has one virtual clock: the work done per
 * job. A job ends when that clock has advanced by the job's remaining work since it came. A node
 * therefore needs no computation until its set of jobs changes.
 */
#ifndef MOSIX_SIM_CLUSTER_H
#define MOSIX_SIM_CLUSTER_H

#include "policy/balance/load.h"
#include "sim/trace.h"

#define SIM_NEVER INT64_MAX
#define SIM_NOWHERE UINT32_MAX

enum job_state {
	JOB_WAITS,   /* has not arrived, or waits for other jobs */
	JOB_DEPARTS, /* home computes its start on another node, beside the jobs that run there */
	JOB_STARTS,  /* on its way to the node where it starts */
	JOB_RUNS,
	JOB_MOVES, /* frozen, on its way to another node */
	JOB_ENDED,
};

struct sim_job {
	double work_left;      /* standard CPU seconds, when it last came to a node or left one */
	double finish_clock;   /* the node's clock value at which the job ends */
	int64_t released_us;   /* when it was started, after any waiting */
	uint32_t home;         /* the node that started it */
	int64_t arrived_us;    /* when it came to its node */
	uint32_t node;         /* where it runs, or from where it moves */
	uint32_t to;           /* where it starts or moves to */
	uint32_t slot;         /* index in its node's list */
	uint16_t demand, used; /* smoothed, 1/1000 */
	uint8_t state;         /* enum job_state */
	bool copying;          /* it runs while a move copies its memory */
	bool load_move;        /* its last move was for the sake of load */
	/* The last move: its source, the work left then, and the source's stay_clock then. */
	uint32_t from;
	float work_left_at_move;
	double stay_clock_at_move;
	uint32_t waits_for;
};

struct sim_node {
	/* count; relative to the standard CPU; MiB; slowdown while memory is exceeded */
	double cpus, speed, memory, paging;
	double cores, thread_gain;    /* see struct sim_conf */
	int64_t last_us;              /* when the clocks were last advanced */
	double clock, rate;           /* work done per job, and its rate per second */
	double stay_clock, stay_rate; /* the same with one more job */
	double memory_used;           /* MiB of its jobs */
	double memory_reserved;       /* MiB held for jobs that leave or come */
	uint32_t *jobs;
	uint32_t count, guests; /* the latter have another home */
	size_t jobs_size;
	uint32_t incoming;   /* jobs that are on their way here */
	int64_t next_us;     /* when the next job ends, if nothing changes */
	uint32_t heap_index; /* index in cluster.heap */
	bool alive, full /* memory exceeded */, oom;
	struct load_views views;
};

struct cluster {
	const struct trace *trace;
	struct sim_node *nodes;
	uint32_t count;
	struct sim_job *jobs;
	uint32_t *heap; /* nodes by next_us */
	double swap;    /* share by which memory may be exceeded before OOM */
};

/* Returns 0 or -ENOMEM. */
int cluster_init(struct cluster *c, const struct trace *t, const struct sim_conf *conf);
void cluster_done(struct cluster *c);

/* Advances the node's clocks to @now_us. Call it before the functions below. */
void node_advance(struct sim_node *n, int64_t now_us);
/* Returns the job's current memory in MiB. Its node's clocks must be up to date. */
double job_memory(const struct cluster *c, uint32_t job);
/* Returns the job's growth in MiB/s. */
double job_growth(const struct cluster *c, uint32_t job);

/* Put the job on a node, or take it off. cluster_put() returns 0 or -ENOMEM. */
int cluster_put(struct cluster *c, uint32_t job, uint32_t node, int64_t now_us);
void cluster_take(struct cluster *c, uint32_t job, int64_t now_us);
/*
 * Lets @node do @work for the start of @job elsewhere. The job leaves the node like one that runs,
 * but takes no memory there and keeps its work_left. Returns 0 or -ENOMEM.
 */
int cluster_put_departure(struct cluster *c, uint32_t job, uint32_t node, double work,
			  int64_t now_us);
/* Reserves @memory MiB for a job that comes or leaves; a negative amount releases them. */
void cluster_hold(struct cluster *c, uint32_t node, double memory, int64_t now_us);
/* Recomputes the memory that the node's jobs use, because they grow. */
void cluster_update_memory(struct cluster *c, uint32_t node, int64_t now_us);

/* Returns the node on which a job ends next. Its next_us may be SIM_NEVER. */
uint32_t cluster_next(const struct cluster *c);
/*
 * Takes a job whose work on @node is done off it, and returns it in JOB_ENDED or, after a
 * departure, in JOB_STARTS. Returns SIM_NOWHERE if there is none.
 */
uint32_t cluster_take_ended(struct cluster *c, uint32_t node, int64_t now_us);

#endif
