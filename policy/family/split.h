/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Says what home does next for a split (doc/families.md). The process becomes a job whose first
 * copy only borrows it, and an ordinary move takes that job away. So the move's commit is the one
 * decision, and the job's record holds it until the deputy has collected the job's end.
 */
#ifndef MOSIX_POLICY_FAMILY_SPLIT_H
#define MOSIX_POLICY_FAMILY_SPLIT_H

#include <stdint.h>

struct split_facts {
	bool is_recorded; /* home has the job; otherwise all else is false */
	bool has_moved;   /* its generation is above 1 */
	bool is_borrowed; /* its first copy still has a guest */
	bool is_starting, is_moving, has_ended;
	bool has_target; /* this daemon has chosen a node, and has not tried it yet */
};

enum split_step {
	SPLIT_WAIT,
	SPLIT_MOVE,
	SPLIT_GIVE_UP, /* end the job, which leaves the process alone */
	SPLIT_STAYS,   /* forget the job; the process may run on */
	SPLIT_LEFT,    /* the process must never run its program again */
};

static inline enum split_step split_next_step(struct split_facts f)
{
	if (!f.is_recorded)
		return SPLIT_STAYS;
	if (f.has_moved)
		return f.is_borrowed && f.is_moving ? SPLIT_WAIT : SPLIT_LEFT;
	if (f.is_starting || f.is_moving)
		return SPLIT_WAIT;
	if (f.has_ended)
		return SPLIT_STAYS;
	return f.has_target ? SPLIT_MOVE : SPLIT_GIVE_UP;
}

#define SPLIT_CROWD 2
#define SPLIT_SMALL_BYTES (128u << 20)

/*
 * True if a process should leave without rounds of copying. Among several busy @rivals, a small one
 * stands still as long either way, and the rounds only keep the other nodes waiting.
 */
static inline bool split_skips_rounds(uint32_t rivals, uint64_t memory_bytes)
{
	return rivals >= SPLIT_CROWD && memory_bytes <= SPLIT_SMALL_BYTES;
}

#define SPLIT_DISPATCH_TASKS 2

/*
 * Returns the load to add to a home with @cpus (in 1/1000) when it places a worker that often
 * fetches tasks. The workers elsewhere wait whenever home's CPUs are overbooked, and such a pool
 * evens out its work by itself. So a surplus worker does less harm on any other node.
 */
static inline uint32_t split_dispatch_tasks(uint32_t rivals, uint32_t cpus)
{
	return rivals * UINT64_C(1000) >= cpus ? SPLIT_DISPATCH_TASKS : 0;
}

#endif
