/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes a job's record to the journal, and for a detached job also to disk (job_store.h). Home
 * writes it before it acts on any change that the next daemon must know.
 */
#ifndef MOSIX_DAEMON_HOME_RECORD_H
#define MOSIX_DAEMON_HOME_RECORD_H

#include "daemon/home/jobs.h"

/* Writes the job's record. Returns 0, or a negative errno, which leaves the old record intact. */
int job_write_record(struct job *j);
/* Returns the job's start time according to its record, by clock_usec(). */
int64_t job_record_born_usec(const Mosix__JobRecord *m);
/* Adds the job of @m to the table, and steals from @m. Returns NULL if that fails. */
struct job *job_load_record(struct mosixd *d, Mosix__JobRecord *m);

#endif
