/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leads a waiting job through its states (policy/life/life.h): into the line, to its start, and
 * back into the line if the start has failed or --retry asks for that.
 *
 * A job runs exactly once, because its struct job is on disk before any node hears of it, and that
 * record outranks the waiting one when the daemon starts.
 */
#ifndef MOSIX_DAEMON_QUEUE_TURNS_H
#define MOSIX_DAEMON_QUEUE_TURNS_H

#include "daemon/base/clients.h"
#include "daemon/queue/waiting.h"

struct job;

enum job_outcome { OUTCOME_OPEN, OUTCOME_SUCCESS, OUTCOME_FAILURE, OUTCOME_UNKNOWN };

/* Says how @job has ended, as far as @uid may know. */
enum job_outcome turns_outcome(struct mosixd *d, uint64_t job, uint32_t uid);
/* The same, but a task that has yet to become a job is unknown. */
enum job_outcome turns_known_outcome(struct mosixd *d, uint64_t job, uint32_t uid);
/* Lets the jobs that wait for the end of @job go on, or fail. */
void turns_tell_dependants(struct mosixd *d, uint64_t job);
/* True unless @w is a running or starting job at present, or is not yet accepted. */
bool turns_is_waiting(struct mosixd *d, const struct waiting_job *w);

unsigned int turns_count(void);
/* Returns 0, or a negative errno with @e set if this home can start no waiting job now. */
int turns_check_home(struct mosixd *d, struct err *e);

/* Sets the states of the jobs that an earlier daemon has left. */
void turns_recover(struct mosixd *d);
/* Begins to watch the deputy and the jobs of --after of a new job. Returns 0 or an errno. */
int turns_watch(struct mosixd *d, struct waiting_job *w);
/* Lets a new job wait, now that it is on disk. */
void turns_accept(struct mosixd *d, struct waiting_job *w);
/* Applies a change of w->record, and saves it. */
void turns_update(struct mosixd *d, struct waiting_job *w);
/*
 * Ends the job with the wait(2) @status, unless it has one already. That happens soon, or when it
 * comes back from a try, or when the tasks of an array have ended.
 */
void turns_end(struct mosixd *d, struct waiting_job *w, uint32_t status, const char *why);
/* Frees @w without a report to anybody. */
void turns_forget(struct mosixd *d, struct waiting_job *w);

void turns_on_granted(struct mosixd *d, struct waiting_job *w, struct grant_ref grant);
/* Starts @w with the new, checked request of its deputy if it is its turn. Answers the deputy. */
void turns_on_deputy(struct waiting_job *w, struct client *c, Mosix__JobStart *m, int *bundle);
/* Call this first. Returns true, and lets the job wait on, if home does not admit its user now. */
bool turns_bar_deputy(struct waiting_job *w, struct client *c);

/* For the subscriptions. */
void turns_tick(struct mosixd *d);
void turns_on_job_recorded(struct job *j);
void turns_on_job_ending(struct job *j);
void turns_on_job_ended(struct job *j);
void turns_on_job_dropped(struct job *j);

#endif
