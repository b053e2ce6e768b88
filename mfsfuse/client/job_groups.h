/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The control groups of jobs, as seen by the file-system processes, which run in a group beside
 * them. Each copy of a job has one, in "jobs" or in the group of its user there (common/job_id.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_JOB_GROUPS_H
#define MOSIX_MFSFUSE_CLIENT_JOB_GROUPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Turns the name of our own group, or its path, into that of "jobs/". 0 or -ENAMETOOLONG. */
int job_groups_from_own(char *group, size_t size);

/* Calls @take for the group of each copy below @jobs until it returns true, which it returns then.
 */
bool job_groups_each(const char *jobs, bool (*take)(const char *path, uint64_t job, void *arg),
		     void *arg);

#endif
