/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drives the table of a job's life (policy/life/life.h). Whatever happens to a job comes here as an
 * event. The table decides, and the other files of daemon/home/ perform its actions.
 */
#ifndef MOSIX_DAEMON_HOME_LIFE_H
#define MOSIX_DAEMON_HOME_LIFE_H

#include "daemon/home/jobs.h"

/* The table reads only the first two members. The others are for its actions. */
struct job_event {
	enum life_event kind;
	uint32_t facts;                   /* about the event's copy */
	const char *text;                 /* the reason; may be NULL */
	const Mosix__GuestExited *report; /* of a copy's end; may be NULL */
	Mosix__Parking **parking;         /* of LIFE_ON_SAVED; its action steals this copy */
	uint32_t status;                  /* of a failed start, as from wait(2) */
	uint32_t node, gen;               /* of the event's copy */
	enum life_state before;           /* job_step() sets it */
};

/* Returns false if the event does not apply to the job in its state. */
bool job_step(struct job *j, struct job_event ev);
#define JOB_STEP(j, ...) job_step((j), (struct job_event){.kind = LIFE_ON_##__VA_ARGS__})
/* True if job_step() would not ignore that event. */
bool job_accepts(const struct job *j, enum life_event kind);

/* Kills the job, for example because its deputy has died. @why goes to the log. */
void job_kill(struct job *j, const char *why);
/* Notes that a job of the queue begins its next try, although it does not start again. */
void job_count_try(struct job *j);
/* Shuts the job's copy out of home's files if its node has no link (common/mfs/lost_copies.h). */
void job_refuse_late_changes(const struct job *j);
/*
 * Says that the job's copy has ended, as @m reports. If @m is NULL the copy is lost, and @text says
 * why. The job ends too, unless it is parked or recovered.
 */
void job_end(struct job *j, const Mosix__GuestExited *m, const char *text);
/* Ends a job that has not run and never will, with the exit status @status. */
void job_start_failed(struct job *j, enum never_ran never_ran, uint32_t status, const char *text);
/* Lets @node forget how its copy @gen has ended, now or when home has recorded that. */
void job_acknowledge_end(struct job *j, uint32_t node, uint32_t gen);
/* The callback of job_store_new(). */
bool job_stored(struct mosixd *d, uint64_t job, unsigned int writes, int r);
/* Ends the job when its deputy dies. */
void job_watch_deputy(struct job *j);
void job_note_dead_deputy(struct job *j);

#endif
