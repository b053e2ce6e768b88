/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the memory of a copy, with its swapped pages.
 *
 * The sum over its processes counts a shared page many times. Its memory cgroup counts that once,
 * but adds the files that the job has left in a tmpfs, and lacks pages that another program has
 * touched first. So the size is the cgroup's, but between the largest process and the sum.
 */
#ifndef MOSIX_JOB_CONTAINER_MEMORY_USE_H
#define MOSIX_JOB_CONTAINER_MEMORY_USE_H

#include <stdint.h>
#include <sys/types.h>

struct memory_use {
	uint64_t bytes;
	uint64_t swapped_bytes; /* of those */
	uint64_t least_bytes;   /* of its largest process */
	uint64_t faults;        /* major faults; 0 while nothing is swapped */
	bool is_sum; /* it has no memory cgroup, so shared pages count for each process */
};

/*
 * Reads the memory of the @count processes of @cgroup, and never waits for them. The pages of
 * mapped files count only @with_files.
 */
struct memory_use memory_use_read(const char *cgroup, const pid_t *pids, int count,
				  bool with_files);
/* Returns what a sum counts twice. It reads all page tables, and may wait for the processes. */
uint64_t memory_use_read_repeated(const pid_t *pids, int count);

/* These two are false without a memory cgroup. The first asks for the kernel's OOM killer. */
bool memory_use_has_lost_process(const char *cgroup);
bool memory_use_was_chosen_by_oomd(const char *cgroup);

#endif
