/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the CPU clocks of a job's processes from running backwards. A restored process starts at
 * zero, so it gets the time that it has used as an offset (ckpt/time/clock_shim.h).
 */
#ifndef MOSIX_CKPT_TIME_CPU_CLOCKS_H
#define MOSIX_CKPT_TIME_CPU_CLOCKS_H

#include <sys/types.h>

#include "ckpt/process/inject.h"
#include "ckpt/worker.pb-c.h"

/* Records the times of the frozen job in @cgroup. Returns 0 or a negative errno. */
int cpu_clocks_save(const char *cgroup, Worker__Extra *extra);
/* Gives process @pid, which is @inner in the job, its offsets. Returns as clock_shim_add(). */
int cpu_clocks_restore(const Worker__Extra *extra, pid_t pid, pid_t inner, struct call_site site);

#endif
