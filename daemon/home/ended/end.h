/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends a job at its home, whether it exits, is killed or is lost. Home acknowledges a copy's exit
 * report only after recording it, or if it no longer matters. Until then the guest keeps the
 * report.
 */
#ifndef MOSIX_DAEMON_HOME_ENDED_END_H
#define MOSIX_DAEMON_HOME_ENDED_END_H

#include "daemon/home/jobs.h"

/* Kills the job, for example because its deputy has died. @why goes to the log. May free @j. */
void job_kill(struct job *j, const char *why);
void job_watch_deputy(struct job *j);
/*
 * Does the work that was deferred while the job's location was uncertain: sends the kill, settings
 * and signals, and sets up the job link. May free @j.
 */
void job_catch_up(struct job *j);
/*
 * Ends the job as @m reports, which may come from another copy. If @m is NULL the job is lost, and
 * @text says why.
 */
void job_end(struct job *j, const Mosix__GuestExited *m, const char *text);
/* Stores the end of a job that has no deputy to acknowledge it, then forgets it. May free @j. */
void job_archive_end(struct job *j);
/*
 * Records the job's end if that is still due. Returns true if the guest at @from may forget how its
 * copy ended. Otherwise the guest keeps its report until the end is recorded or the job is removed.
 */
bool job_secure_end(struct job *j, uint32_t from, uint32_t gen);
/* Acknowledges an exit report that job_secure_end() made the guest keep. */
void job_release_end(const struct job *j);
/* Notes that no deputy waits for the job's end any longer. May free @j. */
void job_forget(struct job *j);
/* Removes the job and its record if it has ended and neither its deputy nor a move needs it. */
void job_remove_if_over(struct job *j);

#endif
