/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides the weight with which all jobs of a node compete against its other programs. A nice value
 * counts only inside a cgroup, so the jobs' cgroup gets the mean weight of the tasks that have just
 * run. A task of ordinary priority gets nearly all of the group's time while that is short, and so
 * raises the weight again.
 */
#ifndef MOSIX_POLICY_BALANCE_WEIGHT_H
#define MOSIX_POLICY_BALANCE_WEIGHT_H

#include <stdint.h>

#define WEIGHT_FULL 100u /* the cpu.weight of systemd's slices */
#define NICE_IDLE 20     /* stands for SCHED_IDLE */

/* It starts zeroed. */
struct weight_mean {
	uint64_t usec, weighted;
};

/* Adds CPU time that tasks of the value @nice have used. */
void weight_add(struct weight_mean *m, uint64_t usec, int32_t nice);
/* Returns a number from 1 to WEIGHT_FULL. */
uint32_t weight_of(const struct weight_mean *m);

#endif
