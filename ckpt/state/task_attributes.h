/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Attributes of processes and threads that criu does not restore: which CPUs they may use,
 * priorities, timer slack, what core dumps hold. Saved are those that differ from Linux's defaults,
 * which the processes have after a restore.
 */
#ifndef MOSIX_CKPT_STATE_TASK_ATTRIBUTES_H
#define MOSIX_CKPT_STATE_TASK_ATTRIBUTES_H

#include "ckpt/worker.pb-c.h"

/* Adds those of the processes in @cgroup to @x. 0 or negative. */
int attributes_save(const char *cgroup, Worker__Extra *x);
/* CPUs that this node lacks are left out; a thread that could run nowhere then may run everywhere.
 */
int attributes_restore(const char *cgroup, const Worker__Extra *x);

#endif
