/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds and walks the cgroups of jobs. See job_groups.h. */
#include "mfsfuse/wire/job_groups.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"

#define OWN_GROUP "/guests"

/* Returns false if @own is too long. */
static bool copy_unit(char *ret, size_t size, const char *own)
{
	const size_t len = strlen(own), end = strlen(OWN_GROUP);
	const bool is_helper = len >= end && strcmp(own + len - end, OWN_GROUP) == 0;

	return (size_t)snprintf(ret, size, "%.*s", (int)(is_helper ? len - end : len), own) < size;
}

void job_groups_from_own(struct job_groups *ret, const char *name, const char *path)
{
	ret->count = 0;
	for (size_t i = 0; i < 2; i++)
		if (!copy_unit(ret->names[i], sizeof(ret->names[i]), name) ||
		    !copy_unit(ret->paths[i], sizeof(ret->paths[i]), path))
			return;
	ret->count =
		cgroup_to_jobs_unit(ret->names[1]) && cgroup_to_jobs_unit(ret->paths[1]) ? 2 : 1;
}

void job_groups_find(struct job_groups *ret)
{
	char name[sizeof(ret->names[0])], path[sizeof(ret->paths[0])];

	ret->count = 0;
	if (cgroup_name_of(getpid(), name, sizeof(name)) == 0 &&
	    cgroup_self(path, sizeof(path)) == 0)
		job_groups_from_own(ret, name, path);
}

bool job_groups_exist(const struct job_groups *g)
{
	for (size_t i = 0; i < g->count; i++)
		if (access(cgroup_below(g->paths[i], "jobs").s, F_OK) == 0)
			return true;
	return false;
}

const char *job_groups_rest(const struct job_groups *g, const char *name,
			    struct cgroup_path *ret_jobs)
{
	for (size_t i = 0; i < g->count; i++) {
		const char *rest = cgroup_rest_of_job(name, g->names[i]);

		if (rest && ret_jobs)
			*ret_jobs = cgroup_below(g->paths[i], "jobs");
		if (rest)
			return rest;
	}
	return NULL;
}

static bool each_below(const char *jobs, bool (*take)(const char *path, uint64_t job, void *arg),
		       void *arg)
{
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *e;
	char path[PATH_MAX];
	uint64_t job;
	uint32_t gen;
	bool done = false;

	if (fd_opendir(AT_FDCWD, jobs, &d) < 0)
		return false;
	while (!done && (e = readdir(d))) {
		int n = snprintf(path, sizeof(path), "%s%s/", jobs, e->d_name);

		if (n < 0 || (size_t)n >= sizeof(path))
			continue;
		if (strncmp(e->d_name, JOB_USER_GROUP, strlen(JOB_USER_GROUP)) == 0)
			done = each_below(path, take, arg);
		else if (jobid_from_group(e->d_name, &job, &gen))
			done = take(path, job, arg);
	}
	return done;
}

bool job_groups_each(const struct job_groups *g,
		     bool (*take)(const char *path, uint64_t job, void *arg), void *arg)
{
	for (size_t i = 0; i < g->count; i++)
		if (each_below(cgroup_below(g->paths[i], "jobs/").s, take, arg))
			return true;
	return false;
}
