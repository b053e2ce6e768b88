/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps mosix-watcher (job/watcher/watcher.h) running for a job that spreads. */
#ifndef MOSIX_JOB_GUEST_FAMILY_WATCHER_PROCESS_H
#define MOSIX_JOB_GUEST_FAMILY_WATCHER_PROCESS_H

#include "common/err.h"
#include "job/guest/job_copy.h"

/*
 * Starts it once process @init has entered the container, and waits until it watches. Does nothing
 * for other jobs, or on a kernel that is too old. Returns 0, or a negative errno with @e set.
 */
int watcher_process_start(const struct job_copy *copy, pid_t init, struct err *e);

#endif
