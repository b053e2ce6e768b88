/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads which PIDs this machine uses. mosixd needs that to choose a job's block of PIDs
 * (daemon/home/job_pids.h), because the job takes any PID in its block for its own.
 */
#ifndef MOSIX_JOB_CONTAINER_PID_RANGE_H
#define MOSIX_JOB_CONTAINER_PID_RANGE_H

#include <stddef.h>

#include "job/container/job_spec.h"

/* Gets kernel.pid_max and the PID given out last. Returns false if jobs can have no blocks here. */
bool pid_range_read_limits(uint32_t *ret_max, uint32_t *ret_last);
/* Returns the highest of @count PIDs from @first on that the directory @proc lists, or 0. */
uint32_t pid_range_last_process(int proc, uint32_t first, uint32_t count);

/* Fills @ret, the emptiest range first. Returns their number; 0 if the PIDs here are not known. */
size_t pid_ranges_propose(Mosix__PidRange ret[JOB_PID_RANGES_MAX]);

#endif
