/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cost of a job on a node: one number for CPU, memory and files, by which the balancer compares
 * nodes.
 *
 * A job's rate of work depends on the speed of the CPUs, on whether each task has a CPU, on the
 * memory left for caches, and on files that are on other nodes. The unit is therefore the time that
 * a task needs for the work that a standard CPU does alone in time 1:
 *
 *	time = max(1, tasks / CPUs) / speed · (1 + price(memory used / usable))
 *
 * Each core counts as a CPU there. A further hyperthread counts as COST_THREAD_GAIN of one, and
 * only if it has a task, so all cores of equal nodes fill before any hyperthread.
 *
 * An idle slow node with many CPUs thus costs more than an idle fast one with a single CPU, which a
 * load index does not show. The cost of a node is the sum over its tasks of
 *
 *	price(time / longest known time),  price(u) = (B^u - 1) / (B - 1),  B = max(n, 32)
 *
 * with n nodes. The marginal cost of a job is what it adds to that sum: its own price plus the
 * delay of the other tasks. A job that has run for a while will run on and delay many short jobs,
 * so the delay that it causes weighs more (COST_HARM_OLD). Otherwise old jobs would fill the fast
 * nodes and leave no room for new ones, whose slowdown suffers most. Only ratios matter: standard
 * CPUs, MiB and other units cancel out.
 *
 * Source: Amir, Awerbuch, Barak, Borgstrom, Keren, "An opportunity cost approach for job assignment
 * in a scalable computing cluster" (IEEE TPDS 2000), for exponential prices of relative use and
 * marginal costs. Pricing the time per unit of work is our addition.
 */
#ifndef MOSIX_POLICY_BALANCE_COST_H
#define MOSIX_POLICY_BALANCE_COST_H

#include "policy/balance/facts.h"

/* Weights of the delay that a new job, or one that has run for a while, causes to other tasks. */
#define COST_HARM_NEW 1.0
#define COST_HARM_OLD 3.0
/* What a second busy hyperthread is assumed to add to the work of its core. */
#define COST_THREAD_GAIN 0.25

enum {
	COST_BASE_LEAST = 32,
	/* Remote file traffic of this many KiB/s takes a job as long as its CPU work */
	COST_FILES_RATE = 20 * 1024,
	/* One request to that node (0.1 ms) delays a job as long as this many KiB do */
	COST_REQUEST_KIB = 2,
	COST_REQUESTS_PER_OPEN = 2,
	/* Relayed network traffic (1.5 s per GB, 25 µs per packet) in terms of file traffic */
	COST_RELAY_BYTES_PER_BYTE = 32,
	COST_PACKETS_PER_REQUEST = 4,
};

struct cost_scale {
	double log2_base;
	double top;     /* B - 1 */
	double longest; /* the longest known time */
	double harm;    /* weight of the delay of other tasks */
};

/* The inputs of a node's cost, including its debits. */
struct cost_node {
	double per_cpu; /* 1 / CPUs */
	double cores;   /* among the CPUs */
	double threads; /* the other CPUs */
	double pace;    /* 1 / speed of one CPU; 1 = standard */
	double tasks;   /* without those of the job being priced */
	double used;    /* MiB, without the job being priced */
	double usable;  /* MiB; 0 = unknown */
	/* Set by cost_node_price(): */
	double factor; /* slowdown caused by the memory in use */
	double time;   /* present time of a task, without that factor */
	double price;  /* price of time · factor */
	double slope;  /* least rise of the price per unit of time */
};

/* The inputs of a job's cost. */
struct cost_job {
	double tasks;  /* runnable tasks */
	double cpu;    /* part of its time that depends on the CPU: 0 … 1 */
	double files;  /* KiB/s of file traffic that counts */
	double memory; /* MiB */
};

/* Starts a scale for a cluster of @n nodes, with no known time yet. */
void cost_scale_init(struct cost_scale *s, uint32_t n, double harm);
/* Adds a known time to the scale. Add all times before computing a price. */
void cost_scale_add_time(struct cost_scale *s, double time);

/* Fills @c from @n, without the price. @tasks (in 1/1000) is separate: it depends on the view. */
void cost_node_init(struct cost_node *c, const struct node_facts *n, double tasks);
void cost_job_init(struct cost_job *c, const struct job_facts *j);

/*
 * Returns price(@u), which is 0 … 1 up to the longest known time. Far above that it continues as a
 * straight line, so that it stays finite.
 */
double cost_price(const struct cost_scale *s, double u);
/* Returns the least u whose price is @price. */
double cost_price_inverse(const struct cost_scale *s, double price);
/* Returns the derivative of the price at the point where it equals @price. */
double cost_slope(const struct cost_scale *s, double price);

/* Returns the time of a task on @n with @more tasks added, ignoring memory. */
double cost_time(const struct cost_node *n, double more);
/* Like cost_time(), but for the tasks that share a core if the others each have their own. */
double cost_time_of_surplus(const struct cost_node *n, double more);
/* Returns the time that @j loses on @node because of files that are elsewhere. */
double cost_files(const struct cost_job *c, const struct job_facts *j, uint32_t node);

/* Computes the price of @n. The scale must know all times by then. */
void cost_node_price(const struct cost_scale *s, struct cost_node *n);
/* Returns the time that @j itself needs on @n for the work that a standard CPU does in time 1. */
double cost_own_time(const struct cost_scale *s, const struct cost_node *n,
		     const struct cost_job *j, double files);
/* Returns a cheap lower bound of cost_marginal(). @after is cost_time() with the job added. */
double cost_lower_bound(const struct cost_scale *s, const struct cost_node *n,
			const struct cost_job *j, double after);
/* Returns the cost that @j adds to @n, which must be priced. @files comes from cost_files(). */
double cost_marginal(const struct cost_scale *s, const struct cost_node *n,
		     const struct cost_job *j, double files);

#endif
