/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Proposes PIDs for a job's processes. The job takes any PID in its range for its own, so the range
 * should hold no process of this machine, now or soon. mosixd knows the ranges of the other jobs,
 * and makes the choice (daemon/home/job_pids.h).
 */
#ifndef MOSIX_JOB_CONTAINER_PID_RANGE_H
#define MOSIX_JOB_CONTAINER_PID_RANGE_H

#include <stddef.h>

#include "job/container/job_spec.h"

/* Fills @ret, the emptiest range first. Returns their number; 0 if the PIDs here are not known. */
size_t pid_ranges_propose(Mosix__PidRange ret[JOB_PID_RANGES_MAX]);

#endif
