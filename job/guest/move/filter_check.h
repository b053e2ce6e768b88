/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps jobs without a system call filter off other nodes than their home. Home does not send such
 * a job (daemon/home/saved/checkpoint_restore.c), unless its checkpoint lacks
 * the fact that it was started with --home.
 */
#ifndef MOSIX_JOB_GUEST_MOVE_FILTER_CHECK_H
#define MOSIX_JOB_GUEST_MOVE_FILTER_CHECK_H

#include <sys/types.h>

#include "common/err.h"

/* Returns 0 if each process in the frozen @cgroup has a filter, except for @init. */
int filter_check(const char *cgroup, pid_t init, struct err *e);

#endif
