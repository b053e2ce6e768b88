/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds and walks the cgroups of jobs. See job_groups.h. */
#include "mfsfuse/wire/job_groups.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"

#define OWN_GROUP "/guests"
#define JOBS "/jobs/"

int job_groups_from_own(char *group, size_t size)
{
	size_t len = strlen(group), own = strlen(OWN_GROUP);

	if (len >= own && strcmp(group + len - own, OWN_GROUP) == 0)
		len -= own;
	if (len + sizeof(JOBS) > size)
		return -ENAMETOOLONG;
	strcpy(group + len, JOBS);
	return 0;
}

bool job_groups_each(const char *jobs, bool (*take)(const char *path, uint64_t job, void *arg),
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
			done = job_groups_each(path, take, arg);
		else if (jobid_from_group(e->d_name, &job, &gen))
			done = take(path, job, arg);
	}
	return done;
}
