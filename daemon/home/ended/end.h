/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Performs the actions with which a job ends at its home (life.h). */
#ifndef MOSIX_DAEMON_HOME_ENDED_END_H
#define MOSIX_DAEMON_HOME_ENDED_END_H

#include "daemon/home/jobs.h"

/* Records and announces the end. If @m is NULL the job is lost, and @text says why. */
void job_note_end(struct job *j, const Mosix__GuestExited *m, const char *text);
/*
 * True while a program has exited with 0, but its deputy may still fail to deliver the output.
 * Until then, users and other jobs do not learn of the end.
 */
bool job_awaits_deputy(const struct job *j);
/* True if the job has ended, and its result is final. */
bool job_has_result(const struct job *j);
/* Counts a job that awaits its deputy as lost. */
void job_lose_output(struct job *j, const char *why);
/*
 * Tells an ended job that its deputy has finished; @ack is NULL if that has died without a word.
 * Returns false if the job has not ended.
 */
bool job_release(struct job *j, const Mosix__JobEnded *ack);
/* Stores the end of a job that has no deputy to acknowledge it, and then releases the job. */
void job_archive_end(struct job *j);
/* Removes the job and its record. */
void job_remove(struct job *j);

#endif
