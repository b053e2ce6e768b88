/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The arithmetic on which homes and nodes agree (doc/scheduling.md). */
#ifndef MOSIX_POLICY_QUEUE_RULES_H
#define MOSIX_POLICY_QUEUE_RULES_H

#include <math.h>
#include <string.h>
#include <sys/param.h>

#include "policy/balance/facts.h"
#include "policy/queue/wish.h"

#define USE_HALF_LIFE_MS 86400e3
#define USE_MAX 1e15       /* CPU seconds */
#define USE_OF_START 1.0   /* so that jobs which use no CPU take turns too */
#define UNDECLARED_MIB 16u /* must be free for a job that has declared no memory */

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

/* An amount of room. It is negative on a node that has too many jobs. */
struct space {
	int64_t cpus, mib;
};

static inline struct space space_plus(struct space a, struct space b)
{
	return (struct space){a.cpus + b.cpus, a.mib + b.mib};
}

static inline struct space space_minus(struct space a, struct space b)
{
	return (struct space){a.cpus - b.cpus, a.mib - b.mib};
}

static inline struct space need_space(const struct need *n)
{
	return (struct space){n->cpus, n->memory_mib ? n->memory_mib : UNDECLARED_MIB};
}

static inline bool has_space(struct space s, const struct need *n)
{
	return (!n->cpus || n->cpus <= s.cpus) && need_space(n).mib <= s.mib;
}

static inline bool is_same_need(const struct need *a, const struct need *b)
{
	return !memcmp(a, b, sizeof(*a));
}

static inline bool is_more_urgent(const struct need *a, const struct need *b)
{
	if (a->rank != b->rank)
		return a->rank > b->rank;
	return a->uid == b->uid && a->priority > b->priority;
}

static inline int64_t whole_cpus(const struct node_facts *n)
{
	return ((int64_t)n->cpus + 999) / 1000;
}

/* Returns the CPUs of @n that are further hyperthreads of a core. */
static inline int64_t extra_threads(const struct node_facts *n)
{
	return (n->cpus - node_cores(n)) / 1000;
}

/* Returns the CPUs that @tasks (in 1/1000) keep busy. Less than 0.6 of a task is noise. */
static inline int64_t busy_cpus(int64_t tasks)
{
	return (tasks + 400) / 1000;
}

/* Returns the room that @n has according to gossip, which does not know what sleeping jobs hold. */
static inline struct space idle_space(const struct node_facts *n)
{
	return (struct space){whole_cpus(n) - busy_cpus(n->runnable), n->mem_free};
}

static inline bool is_open_to(const struct node_facts *n, uint32_t home, const struct need *need)
{
	if (n->flags & NODE_DRAINING)
		return false;
	if (n->node == home)
		return true;
	return !(n->flags & NODE_NO_GUESTS) && need->job_class < 8 &&
	       (n->classes >> need->job_class & 1);
}

/* Returns the share of a use that still counts after @ms. */
static inline double use_decay(int64_t ms)
{
	return exp2((double)-ms / USE_HALF_LIFE_MS);
}

#endif
