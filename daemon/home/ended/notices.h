/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps for a detached job the lines that a deputy would have printed. They are part of the job's
 * record, and at last of the record of its end (ended_jobs.h). A line is kept only once. If there
 * are too many, the first and the latest stay. To tell a user something, call deputy_send_notice().
 */
#ifndef MOSIX_DAEMON_HOME_ENDED_NOTICES_H
#define MOSIX_DAEMON_HOME_ENDED_NOTICES_H

#include "daemon/home/jobs.h"

#define NOTICES_MAX 16

/*
 * Keeps @text if @j is detached, or for its root if that is. The record is written a bit later.
 * Returns true if the text is kept and new.
 */
bool notices_keep(const struct job *j, const char *text);
/* Returns the number of the job's notices. *@ret_texts is valid until the next change. */
size_t notices_of(uint64_t job, char ***ret_texts);
/* Adds a safe copy of @text to a list that owns its strings. Returns true if that has changed. */
bool notices_append(char ***texts, size_t *count, const char *text);
void notices_free(void);

/* These handle the events of the same names (daemon/base/events.h). */
void notices_job_loaded(const struct job *j, const Mosix__JobRecord *record);
void notices_job_dropped(const struct job *j);

#endif
