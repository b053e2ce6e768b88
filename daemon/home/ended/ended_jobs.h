/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers for a week how jobs have ended, for `mosixctl ps --ended`, `mosixctl wait` and the jobs
 * that start after others. Of a user's detached jobs, the last thousand successes and the last
 * thousand failures keep their whole record (job_store.h). Many more jobs, also attached ones, keep
 * their exit status (ended/exit_statuses.h). Both outlive a reboot.
 */
#ifndef MOSIX_DAEMON_HOME_ENDED_ENDED_JOBS_H
#define MOSIX_DAEMON_HOME_ENDED_ENDED_JOBS_H

#include <stdint.h>

#include "common/err.h"
#include "daemon/home/ended/end_waiters.h"
#include "daemon/journal.pb-c.h"

struct job;
struct mosixd;

/* Reads the exit statuses from disk. Returns 0, or -ENOMEM with @e set. */
int ended_jobs_new(struct mosixd *d, struct err *e);
/* Adds a copy of @record to the list in memory. */
void ended_jobs_take(struct mosixd *d, const Mosix__JobRecord *record);
bool ended_jobs_has(const struct mosixd *d, uint64_t job);
/* Returns 1 if @job has ended with status 0, 0 if otherwise, or -ESRCH if @uid knows of no end. */
int ended_jobs_outcome(struct mosixd *d, uint64_t job, uint32_t uid);
/* Records how a detached job ended. Returns true if job_stored() will report the write. */
bool ended_jobs_add(const struct job *j);
/* Records only the exit status, for a job with a deputy. */
void ended_jobs_keep_status(const struct job *j);
/* Records the wait(2) @status of a task that has never become a job, and tells its waiters. */
void ended_jobs_add_status(struct mosixd *d, uint64_t job, uint32_t uid, uint32_t status);
/* Returns the wait(2) status of a job whose outcome is a failure. */
uint32_t ended_jobs_status(struct mosixd *d, uint64_t job);
/* Adds a notice that has come after the end. Returns false if @job has no such record. */
bool ended_jobs_add_notice(struct mosixd *d, uint64_t job, const char *text);
void ended_jobs_free(struct mosixd *d);

/* Replies with the ended jobs of the requesting user, or of @all users. */
void ended_jobs_report(struct mosixd *d, const struct requester *who, bool all, uint64_t from);
/* Replies with a short row for each job from @from to @until whose exit status is known. */
void ended_jobs_report_statuses(struct mosixd *d, const struct requester *who, uint64_t from,
				uint64_t until);
/* Returns the record of an ended detached job, or NULL. */
const Mosix__JobRecord *ended_jobs_record(const struct mosixd *d, uint64_t job);
/* Returns the options in that record, or NULL. */
const Mosix__QueueOptions *ended_jobs_options(const struct mosixd *d, uint64_t job);
/* Answers OP_EXPLAIN. Returns false, without an answer, if the requester has no such ended job. */
bool ended_jobs_explain(struct mosixd *d, const struct requester *who, uint64_t job);

/* Replies when the job ends, or at once if it has ended already. */
void job_wait(struct mosixd *d, const struct requester *who, uint64_t job);
/* Tells all waiters of @j how it ended. */
void job_waiters_notify(const struct job *j);

#endif
