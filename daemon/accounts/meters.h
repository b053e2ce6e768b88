/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows what each job of this home uses on each node, from the reports of its copies. A job's
 * meter is part of its journal record. A root's meter leaves out its children, which have their
 * own.
 */
#ifndef MOSIX_DAEMON_ACCOUNTS_METERS_H
#define MOSIX_DAEMON_ACCOUNTS_METERS_H

#include "daemon/accounts/sums.h"
#include "daemon/home/jobs.h"

enum meter_state {
	METER_RUNS,
	METER_TRY_COUNTED, /* the job returns to the queue, unless its user kills it first */
	METER_JOB_COUNTED,
};

/* These handle the events of the same names (daemon/base/events.h). */
void meters_job_measured(struct job *j);
void meters_parking_changed(struct job *j);
void meters_describe_job(const struct job *j, Mosix__JobRecord *record);
void meters_job_loaded(struct job *j, const Mosix__JobRecord *record);
void meters_job_ending(struct job *j);
void meters_describe_family_end(const struct job *root, Mosix__JobEnded *ended);
void meters_job_dropped(struct job *j);

/* Returns a number that tells this try of @j from its others, even after a reboot. */
uint64_t meter_try(const struct job *j);
enum meter_state meter_state(const struct job *j);
/*
 * Stops the meter, and returns a sum without time and jobs for each node; one of them is for the
 * job's last node. They belong to the meter, and are zero at a second call.
 */
const struct sum *meter_close(const struct job *j, enum meter_state state, size_t *ret_count);

#endif
