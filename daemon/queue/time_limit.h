/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends the jobs that have run for longer than --time-limit. Time counts only while home knows that
 * the job runs: not while it is frozen, parked or out of reach. A job with checkpoints is
 * saved first. If it has a retry left, it is parked instead, and waits for another slice of time.
 */
#ifndef MOSIX_DAEMON_QUEUE_TIME_LIMIT_H
#define MOSIX_DAEMON_QUEUE_TIME_LIMIT_H

#include "daemon/journal.pb-c.h"

struct job;
struct mosixd;

/* Call it before a parked job joins the line. */
void time_limit_on_parked(struct job *j);

/* For the subscriptions. */
void time_limit_tick(struct mosixd *d);
void time_limit_on_job_ending(struct job *j);
void time_limit_describe(const struct job *j, Mosix__JobRecord *record);
void time_limit_load(struct job *j, const Mosix__JobRecord *record);

#endif
