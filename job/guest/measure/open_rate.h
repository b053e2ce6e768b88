/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures how many different files a job opens at home, where /mfs does not see it. Each would
 * cost a request over the network if the job ran elsewhere. Runs in mosix-opens (probes.c).
 */
#ifndef MOSIX_JOB_GUEST_MEASURE_OPEN_RATE_H
#define MOSIX_JOB_GUEST_MEASURE_OPEN_RATE_H

#include <stdint.h>
#include <sys/types.h>

#include "common/rights/file_user.h"

/*
 * Watches the mounts of process @init for a second. Counts only first opens of files, per second,
 * because another node would serve later opens from its cache. Returns 0 or -errno.
 */
int open_rate_measure(pid_t init, const struct file_user *user, uint32_t *ret);

#endif
