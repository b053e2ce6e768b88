/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends what is left of a job that its user has restored at a new home (doc/checkpoints.md). */
#ifndef MOSIX_DAEMON_HOME_SAVED_FORMER_JOB_H
#define MOSIX_DAEMON_HOME_SAVED_FORMER_JOB_H

#include "proto/mosix.pb-c.h"

struct job;
struct mosixd;
struct node;

/* Notes that @spec replaces the job @saved, and all that it had replaced. Returns 0 or -ENOMEM. */
int former_job_set(Mosix__JobSpec *spec, const Mosix__JobSpec *saved);
void former_job_mark_links(const struct job *j);
/*
 * Asks all nodes to kill the copies that wait for the former home of @j, if it has one, and
 * warns the user. Call it when @j runs, so that a failed restore destroys nothing.
 */
void former_job_abandon(struct job *j);
/* Asks a home that is back to kill its replaced jobs, as soon as their successors report. */
void former_job_on_link_ready(struct node *n);
/* The same for one job, which may have been missing when its former home came back. */
void former_job_catch_up(const struct job *j);
/* Call it when the copy of @j shows that it runs. Until then the former job is spared. */
void former_job_note_running(struct job *j);
/* Returns the job of this home that OP_ABANDON of user @uid means, or NULL. */
struct job *former_job_find_meant(struct mosixd *d, uint32_t from, const Mosix__Request *m,
				  uint32_t uid);

#endif
