/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the restrictions that no restore can renew: Landlock, mseal(), protection keys, core
 * scheduling and CPUID faulting. Only a job without a system call filter can have them.
 */
#ifndef MOSIX_CKPT_STATE_LOST_RESTRICTIONS_H
#define MOSIX_CKPT_STATE_LOST_RESTRICTIONS_H

#include <sys/types.h>

#include "common/err.h"

/*
 * Examines the threads in the frozen @cgroup, except @init. The job dies if the caller dies
 * meanwhile, so this is for the guest. Returns 0, or a negative errno with @e set: -ENOTSUP if a
 * thread has such a restriction.
 */
int lost_restrictions_check(const char *cgroup, pid_t init, int freeze_ms, struct err *e);

#endif
