/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Performs the actions with which a job ends at its home (life.h). */
#ifndef MOSIX_DAEMON_HOME_ENDED_END_H
#define MOSIX_DAEMON_HOME_ENDED_END_H

#include "daemon/home/jobs.h"

/* Records and announces the end. If @m is NULL the job is lost, and @text says why. */
void job_note_end(struct job *j, const Mosix__GuestExited *m, const char *text);
/* Stores the end of a job that has no deputy to acknowledge it, and then releases the job. */
void job_archive_end(struct job *j);
/* Removes the job and its record. */
void job_remove(struct job *j);

#endif
