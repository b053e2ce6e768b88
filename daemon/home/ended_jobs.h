/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detached jobs that have ended, for `mosixctl ps --ended`, and whoever waits for the end of a job,
 * for `mosixctl wait`. Their records are on disk (daemon/home/job_store.h) for a week, the last
 * thousand of each user.
 */
#ifndef MOSIX_DAEMON_HOME_ENDED_JOBS_H
#define MOSIX_DAEMON_HOME_ENDED_JOBS_H

#include "daemon/journal.pb-c.h"
#include <stdbool.h>
#include <stdint.h>

struct job;
struct mosixd;
struct node;
struct requester;

/* Takes over a record that an earlier daemon has written. */
void ended_jobs_take(struct mosixd *d, const Mosix__JobRecord *record);
bool ended_jobs_has(const struct mosixd *d, uint64_t job);
/* Notes how a detached job has ended. True: job_stored() will say when that is on disk. */
bool ended_jobs_add(const struct job *j);
void ended_jobs_free(struct mosixd *d);

/* Answers with the ended jobs of who asks, or of all users. */
void ended_jobs_report(struct mosixd *d, const struct requester *who, bool all);

/* Answers when the job has ended, which may have been long ago. */
void job_wait(struct mosixd *d, const struct requester *who, uint64_t job);
/* Tells whoever waits for this job how it has ended. */
void job_wait_answer(const struct job *j);
/* Forgets what a client of this node waited for: it has disconnected. */
void job_waiters_client_gone(struct mosixd *d, uint64_t client);
/* The node whose users have asked cannot be reached: it has told them so. */
void job_waiters_node_down(const struct node *n);
/* Marks the nodes whose users wait: links to them are needed. */
void job_waiters_mark_nodes(struct mosixd *d);

#endif
