/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves and restores, for the worker, the attributes of processes and threads that criu does not
 * restore: CPU affinity, priorities, timer slack and the core dump filter. Only values that differ
 * from Linux's defaults are saved, since restored processes start with the defaults.
 */
#ifndef MOSIX_CKPT_STATE_TASK_ATTRIBUTES_H
#define MOSIX_CKPT_STATE_TASK_ATTRIBUTES_H

#include "ckpt/worker.pb-c.h"

/* Adds the attributes of the threads in @cgroup to @extra. Returns 0 or a negative errno. */
int attributes_save(const char *cgroup, Worker__Extra *extra);
/*
 * Applies the attributes in @extra. Affinities lose the CPUs that this node lacks; a thread that
 * would be left with none may run on all.
 */
int attributes_restore(const char *cgroup, const Worker__Extra *extra);

#endif
