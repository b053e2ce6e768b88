/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Estimates how fast a running job changes its memory, which determines the downtime of a live
 * move. The guest runs this in its mosix-writes process (job/guest/measure/probes.c).
 */
#ifndef MOSIX_CKPT_MEMORY_WRITE_RATE_H
#define MOSIX_CKPT_MEMORY_WRITE_RATE_H

#include <stdint.h>
#include <sys/types.h>

struct write_rate {
	uint64_t copyable; /* bytes that a move can copy while the job runs */
	uint64_t written;  /* bytes of these that change within a second */
};

/*
 * Measures the job in @cgroup, whose /dev/shm is on @shm_dev. Blocks for a second, or for as long
 * as a process of the job keeps its memory map locked. Returns 0 or a negative errno.
 */
int write_rate_measure(const char *cgroup, dev_t shm_dev, struct write_rate *ret);

#endif
