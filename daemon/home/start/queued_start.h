/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a struct job of a job that has waited in the queue (daemon/queue/turns.h). */
#ifndef MOSIX_DAEMON_HOME_START_QUEUED_START_H
#define MOSIX_DAEMON_HOME_START_QUEUED_START_H

#include "daemon/home/jobs.h"

struct job_turn {
	uint32_t node;
	uint64_t grant;
	uint32_t gen; /* of the first copy */
};

/*
 * Does job_start() for a checked and numbered request; @c and @bundle are NULL if it is detached.
 * Returns a negative errno with @e set if no job has come of it; -EAGAIN if one may later.
 */
int job_start_granted(struct mosixd *d, struct client *c, Mosix__JobStart *m, int *bundle,
		      const struct job_turn *turn, struct err *e);
/* Ends a waiting job with the wait(2) @status. Takes @spec. @c is its deputy or NULL. */
int job_end_unstarted(struct mosixd *d, struct client *c, Mosix__JobSpec *spec, uint32_t status,
		      const char *why);

#endif
