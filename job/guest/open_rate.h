/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How many different files a job opens at its home, where /mfs does not see it. Each of them would
 * cost a request over the network if the job ran elsewhere.
 */
#ifndef MOSIX_JOB_GUEST_OPEN_RATE_H
#define MOSIX_JOB_GUEST_OPEN_RATE_H

#include <stdint.h>
#include <sys/types.h>

/* Watches the mounts of process @init for a second. Counts first opens of files per second, because
 * another node would have the file cached for later opens. 0 or negative. */
int open_rate_measure(pid_t init, uint32_t *ret);

#endif
