/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the CPU time, memory and disk I/O of a copy's processes. The guest samples these for the
 * daemon (job/guest/stats.c).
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
	int cpu, pressure; /* cpu.stat and cpu.pressure */
	int64_t at;        /* time of the last sample; monotonic nanoseconds */
	uint64_t cpu_usec, system_usec, pressure_usec;
	uint64_t io_last, io_bytes;
};

struct usage_numbers {
	uint64_t cpu_usec; /* since the cgroup was created */
	uint64_t rss;      /* bytes, summed over processes: shared pages count for each */
	uint32_t processes;
	uint32_t demand;     /* runnable tasks since the last sample, in 1/1000 */
	uint32_t used;       /* CPUs that they got, in 1/1000 */
	uint32_t in_kernel;  /* the part of @used spent in system calls */
	uint64_t file_bytes; /* disk I/O since usage_open() */
};

/* Starts sampling @cgroup, which must outlive @u. Returns 0 or a negative errno. */
int usage_open(struct usage *u, const char *cgroup);
void usage_close(struct usage *u);
/* Takes a sample; the first one has neither demand nor used. Returns 0 or a negative errno. */
int usage_sample(struct usage *u, struct usage_numbers *ret);

/*
 * Waits briefly until each process has run since the cgroup was thawed. A restored thread re-enters
 * its system call, and a signal that arrived before that would not interrupt the call.
 */
void usage_wait_resumed(const char *cgroup);

#endif
