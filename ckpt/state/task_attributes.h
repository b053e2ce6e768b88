/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves and restores, for the worker, the attributes of processes and threads that criu does not
 * restore: CPU affinity, priorities, timer slack and the core dump filter. Only values that differ
 * from Linux's defaults are saved, since restored processes start with the defaults.
 *
 * The job's init has the CPUs that its node gives the job (common/system/scheduling.h), and a
 * thread that lacks some of them counts as pinned (pins.h).
 *
 * NUMA policies are dropped on purpose. They name the memory of another machine, the job's pages
 * have been placed before they could apply, and only without one does Linux move those pages to the
 * threads that use them.
 */
#ifndef MOSIX_CKPT_STATE_TASK_ATTRIBUTES_H
#define MOSIX_CKPT_STATE_TASK_ATTRIBUTES_H

#include <sys/types.h>

#include "ckpt/worker.pb-c.h"

/* Adds the attributes of the threads in @cgroup to @extra. Returns 0 or a negative errno. */
int attributes_save(const char *cgroup, pid_t init, Worker__Extra *extra);
/*
 * Applies the attributes in @extra, and those of the job's caller in @cmd. Calls @warn for each
 * kind that is lost. Returns 0 or a negative errno, which may come from @warn.
 */
int attributes_restore(const char *cgroup, const Worker__Extra *extra, const Worker__Restore *cmd,
		       int (*warn)(void *arg, const char *text), void *arg);

#endif
