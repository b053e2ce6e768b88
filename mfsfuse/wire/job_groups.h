/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the cgroups of jobs for the programs of /mfs, which run in "guests" of mosixd's service.
 * Each copy of a job has a cgroup, in "jobs" or in its user's cgroup below that (common/job_id.h).
 * mosixd may move "jobs" between its own service and mosix-jobs.service, so both count.
 */
#ifndef MOSIX_MFSFUSE_WIRE_JOB_GROUPS_H
#define MOSIX_MFSFUSE_WIRE_JOB_GROUPS_H

#include <stddef.h>
#include <stdint.h>

#include "common/system/cgroup.h"

/* The units that may have "jobs": their names as in /proc/PID/cgroup, and their paths. */
struct job_groups {
	size_t count; /* 0: there are no jobs */
	char names[2][512], paths[2][512];
};

void job_groups_find(struct job_groups *ret);
/* The same from the @name and the @path of our own cgroup. */
void job_groups_from_own(struct job_groups *ret, const char *name, const char *path);
/* True if a "jobs" exists. */
bool job_groups_exist(const struct job_groups *g);

/*
 * Returns the rest of a process's cgroup @name after "jobs/", or NULL if it is not in a job. Also
 * gets the path of that "jobs", unless @ret_jobs is NULL.
 */
const char *job_groups_rest(const struct job_groups *g, const char *name,
			    struct cgroup_path *ret_jobs);
/* Calls @take for the cgroup of each copy. Stops and returns true once @take does. */
bool job_groups_each(const struct job_groups *g,
		     bool (*take)(const char *path, uint64_t job, void *arg), void *arg);

#endif
