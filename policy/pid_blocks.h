/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives each job of a home its own block of PIDs (doc/tether.md). Blocks are disjoint and follow
 * each other in rising order. When the search comes round, it passes over the PIDs that ended jobs
 * have *spent*, as long as there are stretches without them. The code is pure.
 */
#ifndef MOSIX_POLICY_PID_BLOCKS_H
#define MOSIX_POLICY_PID_BLOCKS_H

#include <stddef.h>
#include <stdint.h>

#define PID_LIMIT (1u << 22) /* the highest kernel.pid_max */

/* A job counts from an eighth above @first, so that it has PIDs left when they come round. */
struct pid_block {
	uint32_t first, count;
};

/* What must outlast a restart of mosixd. Any contents are valid. */
struct pid_history {
	uint64_t cursor; /* the search for the next block begins here */
	uint64_t spent[PID_LIMIT / 64];
};

struct pid_view {
	uint32_t min, max;            /* of the PIDs; @max is excluded and at most PID_LIMIT */
	uint32_t home_last;           /* the PID that home's kernel has given out last */
	uint32_t caller;              /* the PID of the job's first process, or 0 */
	const struct pid_block *held; /* by jobs, sorted by first; restored jobs may overlap */
	size_t held_count;
	/* Returns the highest PID in the block that a process of home has, or 0. */
	uint32_t (*last_process)(void *arg, struct pid_block block);
	void *arg;
};

static inline uint32_t pid_block_start(struct pid_block b)
{
	return b.first + b.count / 8;
}

/* Chooses a block. Returns false if there are so many jobs that it has to overlap others. */
bool pid_blocks_choose(struct pid_history *h, const struct pid_view *v, struct pid_block *ret);
/* Notes that the job in @b has used the PIDs up to @last, which is 0 if nobody knows. */
void pid_blocks_spend(struct pid_history *h, struct pid_block b, uint32_t last);

#endif
