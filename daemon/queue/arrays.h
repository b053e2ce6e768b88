/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An array is a waiting job that never starts. It makes its tasks into jobs, a few thousand ahead
 * or as many as its limit allows, and ends when they all have ended: with status 0, or else with
 * that of the first failure. So --after, --on-end and `mosixctl wait` need not know about arrays.
 *
 * A task's number follows from its position, so no crash can make two jobs of one task.
 */
#ifndef MOSIX_DAEMON_QUEUE_ARRAYS_H
#define MOSIX_DAEMON_QUEUE_ARRAYS_H

#include "daemon/queue/waiting.h"

struct job;

/* Finds the tasks that an earlier daemon has left. Call it after turns_recover(). */
void arrays_recover(struct mosixd *d);
/* Soon lets all arrays go on. Call it when one may have been accepted, released or killed. */
void arrays_review(struct mosixd *d);
void arrays_on_job_ended(const struct job *j);
/* Returns the number of a task, also if its array has ended; or 0 if @uid may not know it. */
uint64_t arrays_find_task(struct mosixd *d, uint64_t array, uint32_t index, uint32_t uid);
/* Ends a task for which waiting_array_before() gives @w. Returns 0, or an errno with @e set. */
int arrays_skip_task(struct mosixd *d, struct waiting_job *w, uint64_t job, uint32_t status,
		     struct err *e);
/* Returns the tasks that have yet to become jobs, less one for each array itself. */
int arrays_count_waiting(void);

#endif
