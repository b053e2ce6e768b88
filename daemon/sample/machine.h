/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the node's capacity and usage for sample.c. On a whole machine it uses the kernel's global
 * counters. In a container those describe the host, so it uses cgroups and the visible processes
 * instead.
 */
#ifndef MOSIX_DAEMON_SAMPLE_MACHINE_H
#define MOSIX_DAEMON_SAMPLE_MACHINE_H

#include <dirent.h>

#include "common/system/cgroup_limits.h"
#include "common/system/task_times.h"
#include "daemon/sample/sample.h"

struct demand;

struct sample_node_config {
	const char *root;        /* prefix of every path, "" except in tests; not owned */
	bool whole_machine;      /* not in a container */
	uint32_t cpus;           /* CPUs in the affinity mask, in 1/1000 */
	const char *jobs_cgroup; /* cgroup of all jobs; not owned */
	const char *own_cgroup;  /* holds mosixd and the guests, and perhaps that; not owned */
	/* Returns true if @pid belongs to a job; the demand of jobs is counted separately. */
	bool (*is_job_process)(void *arg, pid_t pid);
	void *arg;
};

enum { PRESSURE_CPU, PRESSURE_MEMORY, PRESSURE_IO, PRESSURES };

/* The last scan of a container's processes. */
struct process_scan {
	uint32_t used, waiting; /* CPUs and tasks outside jobs, in 1/1000 */
	uint32_t pause;         /* samples that go without a scan after it */
	uint32_t samples;       /* since then */
	uint64_t used_sum;      /* over those samples */
};

struct sample_node {
	struct sample_node_config config;
	struct limits limits;
	struct task_times_source source;
	struct demand *demand; /* in a container: demand of processes outside jobs */
	DIR *proc;
	struct process_scan scan;
	int loadavg;                    /* on a whole machine: /proc/loadavg */
	uint32_t poll_sum, poll_count;  /* sum and count of its readings */
	int64_t sampled_ns;             /* time of the last sample, in ns */
	unsigned int count;             /* samples taken */
	uint32_t quota;                 /* CPU limit as last read; 0 = none */
	uint64_t swap_total, swap_free; /* bytes */
	/* Counters at the time of the last sample. */
	uint64_t used_usec, jobs_usec, own_usec, wait_ns;
	uint64_t stalled_usec[PRESSURES], jobs_stalled_usec;
};

/* Totals of the guests' latest reports. */
struct sample_of_jobs {
	uint32_t demand, used; /* sums, in 1/1000 */
	uint32_t unreported;   /* jobs that have not reported yet */
};

struct sample_reading {
	uint32_t cpus;                /* 1/1000, after all limits */
	uint32_t mem_total, mem_free; /* MiB */
	struct sample_details details;
};

/* Return whether this process is outside any container, and its CPU affinity in 1/1000 CPUs. */
bool sample_node_is_whole(void);
uint32_t sample_node_affinity(void);

/* Returns 0 or a negative errno. */
int sample_node_open(struct sample_node *n, const struct sample_node_config *c);
void sample_node_close(struct sample_node *n);
/*
 * If the first sample shows that a whole machine's kernel does not account for run-queue waits, the
 * caller must poll the number of runnable tasks several times between samples. The first function
 * tells whether to poll; the second polls once.
 */
bool sample_node_needs_polling(const struct sample_node *n);
void sample_node_poll_runnable(struct sample_node *n);
/* Takes a sample. Rates cover the time since the previous one. @now_ns is monotonic. */
void sample_node_read(struct sample_node *n, int64_t now_ns, const struct sample_of_jobs *jobs,
		      struct sample_reading *ret);
/* Leaves @ret as it is if the kernel does not answer. */
void sample_node_headroom(const struct sample_node *n, struct sample_headroom *ret);
/* Reads only the current memory values into @ret. */
void sample_node_memory(struct sample_node *n, struct sample_reading *ret);

#endif
