/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends what is left of a job that its user has restored at a new home (doc/checkpoints.md). */
#ifndef MOSIX_DAEMON_HOME_SAVED_FORMER_JOB_H
#define MOSIX_DAEMON_HOME_SAVED_FORMER_JOB_H

struct job;

/*
 * Asks all nodes to kill the copies that wait for the former home of @j, if it has one. Call it
 * when @j runs, so that a failed restore destroys nothing.
 */
void former_job_abandon(const struct job *j);

#endif
