/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes sched_getaffinity() and sched_setaffinity() for a job on a node with other CPUs than it
 * sees (job/cpus/seen_cpus.h). Its nth CPU stands for its nth CPU here, and the whole set for the
 * whole set. The kernel keeps the only state. If a job sees home's CPUs, and asks for a set which
 * could not be read back in this way, it needs its home.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_AFFINITY_CALLS_H
#define MOSIX_JOB_GUEST_TETHER_AFFINITY_CALLS_H

#include "common/system/held_call.h"
#include "job/guest/job_copy.h"

/* Returns false if the call needs home. Else *@ret is its result, which may be a negative errno. */
bool affinity_call_make(const struct job_copy *c, const struct held_call *call, int *ret);

#endif
