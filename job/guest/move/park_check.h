/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out, in an inspector, whether a job can be parked and which signals would end it. */
#ifndef MOSIX_JOB_GUEST_MOVE_PARK_CHECK_H
#define MOSIX_JOB_GUEST_MOVE_PARK_CHECK_H

#include "common/err.h"
#include "job/guest/job_copy.h"

/* Signal n is bit n - 1. */
struct park_signals {
	pid_t pid;        /* as the job sees it */
	uint64_t fatal;   /* these end the job without running any of its code */
	uint64_t ignored; /* by its main process */
	bool is_pending;  /* mosix-init has yet to pass one on, or a fatal one has yet to act */
};

/*
 * Returns 0, or a negative errno with a message if the job holds something that it would lose while
 * it has no processes, or might never find room again. The caller has called file_reader_become().
 */
int park_check(const struct job_copy *c, struct err *e);

struct park_signals park_check_signals(const struct job_copy *c);
/* Returns the most bytes that the job may wait for while it is parked. */
uint64_t park_check_memory_max(const struct job_copy *c);

#endif
