/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out which signals would end a parked job, and for how much memory it may wait. */
#ifndef MOSIX_JOB_GUEST_MOVE_PARK_CHECK_H
#define MOSIX_JOB_GUEST_MOVE_PARK_CHECK_H

#include "job/guest/job_copy.h"

/* Signal n is bit n - 1. */
struct park_signals {
	pid_t pid;        /* as the job sees it */
	uint64_t fatal;   /* these end the job without running any of its code */
	uint64_t ignored; /* by its main process */
	bool is_pending;  /* mosix-init has yet to pass one on, or a fatal one has yet to act */
};

/* Runs in an inspector. */
struct park_signals park_check_signals(const struct job_copy *c);
/* Returns the most bytes that the job may wait for while it is parked. */
uint64_t park_check_memory_max(const struct job_copy *c);

#endif
