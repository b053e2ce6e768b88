/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The input of a simulation that does not depend on the policy: the nodes, the jobs with their
 * times, and the faults. mosix-sim runs all policies on the same trace.
 */
#ifndef MOSIX_SIM_TRACE_H
#define MOSIX_SIM_TRACE_H

#include "sim/conf.h"

struct trace_node {
	double cpus, speed, memory; /* count; relative to the standard CPU; MiB */
	double cores;               /* among the CPUs */
};

struct trace_job {
	int64_t at_us;      /* arrival; it may then still wait for other jobs */
	float length;       /* seconds on a standard CPU */
	float memory;       /* MiB */
	float grow;         /* share of its run in which it grows to that size */
	uint32_t home;      /* index of a node */
	bool hint;          /* its size is known at its start */
	uint32_t waits_for; /* number of jobs that it waits for */
};

struct trace_fault {
	int64_t at_us;
	uint32_t node; /* index */
	bool up;
};

struct trace {
	struct trace_node *nodes;
	uint32_t node_count;
	double capacity;        /* standard CPUs of all nodes */
	double fastest;         /* speed of a job alone on the fastest node */
	struct trace_job *jobs; /* sorted by at_us */
	uint32_t job_count;
	uint32_t *next_first; /* job_count + 1: where a job's followers begin in next */
	uint32_t *next;       /* followers: jobs that wait for a job; always later ones */
	uint32_t next_count;
	uint32_t parallel;          /* most jobs at once (make -j); 0: no limit */
	struct trace_fault *faults; /* sorted by at_us */
	uint32_t fault_count;
};

/* trace.c */

/* Builds a trace from the settings and their trace file, if any. Returns 0 or a negative errno. */
int trace_make(struct trace *ret, const struct sim_conf *c, struct err *e);
void trace_done(struct trace *t);

/* trace_jobs.c */

/* Write, read or generate the jobs of a trace, without its nodes and faults. */
int trace_write(const struct trace *t, const char *path, struct err *e);
int trace_read(struct trace *t, const struct sim_conf *c, const char *path, struct err *e);
int trace_make_jobs(struct trace *t, const struct sim_conf *c, struct err *e);

/* trace.c */

/* Builds next_first, next and waits from @pairs of job indices (earlier, later). */
int trace_link(struct trace *t, const uint32_t (*pairs)[2], uint32_t count);

/* Returns the seconds from the first arrival before which no policy can finish all jobs. */
double trace_lower_bound(const struct trace *t);
/* Returns the seconds that the job takes alone on the fastest node. */
double trace_ideal(const struct trace *t, uint32_t job);

#endif
