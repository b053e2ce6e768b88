/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Translates the CPUs to which a job has pinned its threads into CPUs of the next node. There the
 * same numbers may be missing, be hyperthreads of one core, or be taken by another job.
 *
 * CPUs that exactly the same threads may use form a group. Each group gets CPUs of its own, so
 * threads that were apart stay apart, and those that shared CPUs still do. A group takes free cores
 * first; among those it prefers its old numbers, and then the NUMA node of the previous choice. On
 * a smaller node it gives up only CPUs for which it has no threads, because it never grows again.
 */
#ifndef MOSIX_CKPT_STATE_PINS_H
#define MOSIX_CKPT_STATE_PINS_H

#include "common/system/cpu_mask.h"

/* For each CPU, the threads that are pinned to it, in 1/PINS_THREAD. */
struct pins_load {
	uint64_t of[CPU_MASK_BITS];
};

#define PINS_THREAD CPU_MASK_BITS

/* Adds a thread with the affinity @m, unless it may use all CPUs of @node. */
void pins_load_add(struct pins_load *load, const struct cpu_mask *node, const struct cpu_mask *m);
/* Adds the threads of this node's programs. */
void pins_load_scan(struct pins_load *load);

/*
 * Replaces the affinities of @count threads by CPUs of @t. Returns 0, or else changes nothing and
 * returns -ENOMEM, or -ENOSPC if @t has too few CPUs.
 */
int pins_translate(struct cpu_mask *masks, size_t count, const struct cpu_topology *t,
		   const struct pins_load *load);

#endif
