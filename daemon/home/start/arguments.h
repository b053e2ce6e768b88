/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds what only a job's start needs: arguments, environment and real descriptors. They count
 * towards the user's share of the daemon's memory.
 */
#ifndef MOSIX_DAEMON_HOME_START_ARGUMENTS_H
#define MOSIX_DAEMON_HOME_START_ARGUMENTS_H

#include "daemon/home/jobs.h"

size_t job_arguments_bytes(const Mosix__JobSpec *s);
/* Sets how many bytes of the job count towards its user's share of the daemon's memory. */
void job_charge_bytes(struct job *j, size_t bytes);
/* Call it once no GuestStart is due or in flight. */
void job_drop_arguments(struct job *j);
void jobs_take_bundle(struct mosixd *d, uint64_t job, int *ret_fd);
/*
 * Keeps the few variables of the job's environment that its --on-end command gets, because home
 * drops the rest at the start. Refuses a spec with fields that only home may set.
 */
int job_keep_on_end_variables(Mosix__JobSpec *s, struct err *e);

#endif
