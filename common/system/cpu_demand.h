/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures CPU demand: the number of runnable tasks in a set of processes, averaged between two
 * samples. Guests use it for their job and mosixd for the rest of the node.
 *
 * Idle processes are measured less and less often, but all are measured at once when some CPU use
 * is unexplained. Processes that ended between two samples are estimated from the set's total CPU
 * use.
 */
#ifndef MOSIX_COMMON_SYSTEM_CPU_DEMAND_H
#define MOSIX_COMMON_SYSTEM_CPU_DEMAND_H

#include <stdint.h>
#include <sys/types.h>

#include "common/system/task_times.h"

struct demand;

/*
 * @source stays the caller's and must outlive the result. @not_ours, which may be NULL, returns
 * true for a process that is counted elsewhere; it is called for each new process and again from
 * time to time. Returns NULL if memory runs out.
 */
struct demand *cpu_demand_new(const struct task_times_source *source,
			      bool (*not_ours)(void *arg, pid_t pid), void *arg);
struct demand *cpu_demand_free(struct demand *d); /* returns NULL */

/*
 * To take a sample, call cpu_demand_begin(), cpu_demand_add_process() for each process, and
 * cpu_demand_end(). @now_ns is monotonic time.
 */
void cpu_demand_begin(struct demand *d, int64_t now_ns);
void cpu_demand_add_process(struct demand *d, pid_t pid);
/*
 * Returns the average number of runnable tasks, or 0 for the first sample. @used is the CPUs that
 * all processes, including ended ones, got since the last sample. @pressure is the share of the
 * time in which at least one of them waited, or 0 if unknown. All three are in 1/1000.
 */
uint32_t cpu_demand_end(struct demand *d, uint32_t used, uint32_t pressure);

#endif
