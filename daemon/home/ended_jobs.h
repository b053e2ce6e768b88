/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers the detached jobs that have ended, for `mosixctl ps --ended`, and the requests that
 * wait for the end of a job, for `mosixctl wait`. The records stay on disk
 * (daemon/home/job_store.h) for a week, at most the last thousand of each user.
 */
#ifndef MOSIX_DAEMON_HOME_ENDED_JOBS_H
#define MOSIX_DAEMON_HOME_ENDED_JOBS_H

#include <stdbool.h>
#include <stdint.h>

#include "daemon/journal.pb-c.h"

struct job;
struct mosixd;
struct node;
struct requester;

/* Adds a copy of @record to the list in memory. */
void ended_jobs_take(struct mosixd *d, const Mosix__JobRecord *record);
bool ended_jobs_has(const struct mosixd *d, uint64_t job);
/* Returns 1 if @job has ended with status 0, 0 if otherwise, or -ESRCH if @uid knows of no end. */
int ended_jobs_outcome(struct mosixd *d, uint64_t job, uint32_t uid);
/* Records how a detached job ended. Returns true if job_stored() will report the write. */
bool ended_jobs_add(const struct job *j);
void ended_jobs_free(struct mosixd *d);

/* Replies with the ended jobs of the requesting user, or of @all users. */
void ended_jobs_report(struct mosixd *d, const struct requester *who, bool all);

/* Replies when the job ends, or at once if it has ended already. */
void job_wait(struct mosixd *d, const struct requester *who, uint64_t job);
/* Tells all waiters of @j how it ended. */
void job_waiters_notify(const struct job *j);
/* Drops the waiters of a local client that has disconnected. */
void job_waiters_client_gone(struct mosixd *d, uint64_t client);
/* Drops the waiters from @n, whose link is down. That node informs its users itself. */
void job_waiters_node_down(const struct node *n);
/* Marks the links to nodes with waiters as needed. */
void job_waiters_mark_nodes(struct mosixd *d);

#endif
