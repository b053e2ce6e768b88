/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the CPU time, memory and disk I/O of a copy's processes. The guest samples these for the
 * daemon (job/guest/measure/stats.c). usage_wait_resumed() accounts for nothing: it watches CPU
 * time to guess when the processes of a restored copy are running again.
 */
#ifndef MOSIX_JOB_CONTAINER_USAGE_H
#define MOSIX_JOB_CONTAINER_USAGE_H

#include <stdint.h>

#include "common/system/task_times.h"

struct demand;

/* The state for sampling one cgroup repeatedly. */
struct usage {
	const char *cgroup; /* borrowed */
	struct task_times_source source;
	struct demand *demand;
	int cpu_stat_fd, pressure_fd; /* cpu.stat and cpu.pressure */
	int64_t sampled_ns;           /* time of the last sample; monotonic nanoseconds */
	uint64_t cpu_usec, system_usec, pressure_usec; /* totals at the last sample */
	uint64_t last_io_sum; /* disk I/O of the processes that existed at the last sample */
	uint64_t file_bytes;  /* disk I/O since usage_open() */
	/* Without a memory cgroup: what the sum over so many processes counted twice. */
	uint64_t repeated_bytes;
	int repeated_processes;
	int64_t repeated_due_ns;
};

struct usage_numbers {
	uint64_t cpu_usec; /* since the cgroup was created */
	uint64_t rss;      /* bytes, with swapped pages; see memory_use.h */
	uint32_t processes;
	uint32_t demand;     /* runnable tasks since the last sample, in 1/1000 */
	uint32_t used;       /* CPUs that they got, in 1/1000 */
	uint32_t in_kernel;  /* the part of @used spent in system calls */
	uint64_t file_bytes; /* disk I/O since usage_open() */
	bool has_nice;       /* false if no task was runnable just then */
	int nice;            /* the lowest among those; see GuestStats */
};

/* Starts sampling @cgroup, which must outlive @u. Returns 0 or a negative errno. */
int usage_open(struct usage *u, const char *cgroup);
void usage_close(struct usage *u);
/* Takes a sample; the first one has neither demand nor used. Returns 0 or a negative errno. */
int usage_sample(struct usage *u, struct usage_numbers *ret);

/*
 * Waits, for about 20 ms at most, until each process seems to have run since the cgroup was thawed.
 * A restored thread re-enters its system call, and a signal that arrived before that would not
 * interrupt the call. This is a heuristic: it looks only at the main threads of the first 64
 * processes, and takes one that sleeps or has used a little CPU time as resumed.
 */
void usage_wait_resumed(const char *cgroup);

#endif
