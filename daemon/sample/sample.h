/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Samples the load and memory of this node once a second, for balancing, gossip and metrics. The
 * values are those of policy/balance/facts.h, and are valid in a container as well as on a whole
 * machine.
 */
#ifndef MOSIX_DAEMON_SAMPLE_SAMPLE_H
#define MOSIX_DAEMON_SAMPLE_SAMPLE_H

#include <stdint.h>

#include "common/err.h"
#include "policy/balance/facts.h"
#include "proto/mosix.pb-c.h"

struct mosixd;
struct requester;

/* Converts bytes to MiB, the unit of struct node_facts. Saturates at UINT32_MAX. */
static inline uint32_t mib(uint64_t bytes)
{
	return bytes >> 20 > UINT32_MAX ? UINT32_MAX : (uint32_t)(bytes >> 20);
}

/* Share of the last second, in 1/1000, in which some task was stalled; 0 if unknown. */
struct sample_pressure {
	uint32_t cpu, memory, io;
};

/* The sampled values that struct node_facts lacks. */
struct sample_details {
	struct sample_pressure pressure;
	uint32_t busy;        /* CPUs that were used, in 1/1000 */
	uint32_t runnable;    /* in the last second, unsmoothed, in 1/1000 */
	uint32_t owner_tasks; /* the part of @runnable outside the cgroups of mosixd and its jobs */
	uint32_t swap_total, swap_free; /* MiB */
};

/* Starts sampling. Returns 0 or a negative errno. */
int sample_new(struct mosixd *d, struct err *e);
void sample_free(struct mosixd *d);

/*
 * Returns this node's facts for its own decisions: the age is 0 and runnable is the leaving view
 * (policy/balance/load.h). Flags and classes come from sample_set_flags() and sample_set_classes();
 * NODE_NO_MOVES is added if criu is unusable. The result is valid until the next call.
 */
const struct node_facts *sample_facts(struct mosixd *d);
/* Refreshes the memory values, as a large job may have come or gone since the last sample. */
void sample_refresh_memory(struct mosixd *d);
const struct sample_details *sample_details(const struct mosixd *d);

/* Programs can still take this much memory before the kernel kills one. */
struct sample_headroom {
	uint32_t total_mib;
	uint32_t free_mib; /* with all caches that the kernel can drop */
	uint32_t swap_mib; /* that jobs may count on */
	bool has_swap;
	uint32_t swap_percent; /* that is used */
};

struct sample_headroom sample_read_headroom(const struct mosixd *d);
/* Returns a lower bound from the last sample, without a system call. */
struct sample_headroom sample_least_headroom(const struct mosixd *d);
/* A node is starved while it keeps a job frozen for lack of memory. It reports NODE_MEMORY_LOW. */
void sample_set_starved(struct mosixd *d, bool starved);
bool sample_is_starved(const struct mosixd *d);

/* Sets the flags in @mask to their values in @flags (enum node_flag). */
void sample_set_flags(struct mosixd *d, uint32_t mask, uint32_t flags);
void sample_set_classes(struct mosixd *d, uint8_t classes);
/* Overrides the CPU speed, across restarts. 0 returns to the measured speed. In cpu_speed.c. */
void sample_set_speed(struct mosixd *d, const struct requester *who, uint32_t speed);

extern const struct subscriptions sample_subscriptions;

#endif
