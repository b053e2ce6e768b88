/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the cgroups of jobs for the programs of /mfs, which run in a sibling cgroup.
 * Each copy of a job has a cgroup, in "jobs" or in its user's cgroup below that (common/job_id.h).
 */
#ifndef MOSIX_MFSFUSE_WIRE_JOB_GROUPS_H
#define MOSIX_MFSFUSE_WIRE_JOB_GROUPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Turns the name or path of our own cgroup into that of "jobs/". Returns 0 or -ENAMETOOLONG. */
int job_groups_from_own(char *group, size_t size);

/* Calls @take for the cgroup of each copy below @jobs. Stops and returns true once @take does. */
bool job_groups_each(const char *jobs, bool (*take)(const char *path, uint64_t job, void *arg),
		     void *arg);

#endif
