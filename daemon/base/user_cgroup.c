/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates the per-user cgroups and writes their limits (user_cgroup.h). */
#include "daemon/base/user_cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/mosixd.h"

#define CPU_PERIOD_USEC 100000ul

struct cgroup_limit {
	const char *controller, *file;
	char value[48];
};

#define LIMITS 3

static void configured_limits(const struct mosixd *d, struct cgroup_limit ret[LIMITS])
{
	const struct conf *c = &d->config.conf;

	memset(ret, 0, LIMITS * sizeof(*ret));
	ret[0] = (struct cgroup_limit){"memory", "memory.max", "max"};
	ret[1] = (struct cgroup_limit){"pids", "pids.max", "max"};
	ret[2] = (struct cgroup_limit){"cpu", "cpu.max", "max"};
	if (c->user_memory)
		snprintf(ret[0].value, sizeof(ret[0].value), "%lu", (uint64_t)c->user_memory << 20);
	if (c->user_processes)
		snprintf(ret[1].value, sizeof(ret[1].value), "%u", c->user_processes);
	if (c->user_cpus)
		snprintf(ret[2].value, sizeof(ret[2].value), "%lu %lu",
			 c->user_cpus * (CPU_PERIOD_USEC / 100), CPU_PERIOD_USEC);
}

static bool is_limit_set(const struct cgroup_limit *l)
{
	return strcmp(l->value, "max") != 0;
}

static int write_cgroup_file(const struct mosixd *d, const char *cgroup, const char *file,
			     const char *text)
{
	char path[CGROUP_PATH_MAX + 96];

	snprintf(path, sizeof(path), "%s%s/%s", d->cgroup, cgroup, file);
	return file_write_at(AT_FDCWD, path, text);
}

/* Enables @controller for the users' cgroups, which requires enabling it in each ancestor. */
static int enable_controller(const struct mosixd *d, const char *controller)
{
	char text[32];
	int r;

	snprintf(text, sizeof(text), "+%s", controller);
	r = write_cgroup_file(d, "", "cgroup.subtree_control", text);
	return r < 0 ? r : write_cgroup_file(d, "/jobs", "cgroup.subtree_control", text);
}

static bool is_limit_in_force(const struct mosixd *d, const char *cgroup,
			      const struct cgroup_limit *l)
{
	_cleanup_free_ char *text = NULL;
	char path[CGROUP_PATH_MAX + 96];

	snprintf(path, sizeof(path), "%s%s/%s", d->cgroup, cgroup, l->file);
	if (file_read_at(AT_FDCWD, path, sizeof(l->value), &text, NULL) < 0)
		return false;
	text[strcspn(text, "\n")] = '\0';
	return strcmp(text, l->value) == 0;
}

static int set_limit(const struct mosixd *d, const char *cgroup, const struct cgroup_limit *l)
{
	int r = FAIL_POINT("daemon/user-limit");

	if (r < 0 || TEST_NUMBER("daemon/skip-user-limits", 0))
		return r;
	/* Each write to cpu.max gives the cgroup a fresh quota. */
	if (is_limit_in_force(d, cgroup, l))
		return 0;
	r = enable_controller(d, l->controller);
	return r < 0 ? r : write_cgroup_file(d, cgroup, l->file, l->value);
}

/* Sets as many limits as it can, and fails if one is missing. */
static int set_limits(const struct mosixd *d, const char *cgroup, struct err *e)
{
	struct cgroup_limit limits[LIMITS];
	int result = 0;

	configured_limits(d, limits);
	for (const struct cgroup_limit *l = limits; l < limits + LIMITS; l++) {
		int r = 0;

		if (is_limit_set(l))
			r = set_limit(d, cgroup, l);
		else /* the file is missing if the limit was never set */
			(void)write_cgroup_file(d, cgroup, l->file, l->value);
		if (r < 0)
			result = err_set(e, r,
					 "Users' jobs cannot be limited as [users] says: %s of "
					 "control groups: %s. The administrator must delegate the "
					 "%s controller to mosixd, or remove the limit",
					 l->file, strerror(-r), l->controller);
	}
	return result;
}

bool user_is_limited(const struct mosixd *d, uint32_t uid)
{
	const struct conf *c = &d->config.conf;

	return uid != 0 && (c->user_memory || c->user_processes || c->user_cpus);
}

int user_cgroup_prepare(struct mosixd *d, uint32_t uid, struct err *e)
{
	char cgroup[32], path[CGROUP_PATH_MAX + 48];
	int r;

	snprintf(cgroup, sizeof(cgroup), "/jobs/" JOB_USER_GROUP "%u", uid);
	snprintf(path, sizeof(path), "%s%s", d->cgroup, cgroup);
	r = cgroup_create(path);
	if (r < 0 && r != -EEXIST)
		err_sys(e, r, "Users' jobs cannot be limited as [users] says: cannot make %s",
			path);
	else
		r = set_limits(d, cgroup, e);
	if (r < 0)
		log_err("%s", e->text);
	return r;
}

void user_cgroup_remove_if_empty(struct mosixd *d, uint32_t uid)
{
	char path[CGROUP_PATH_MAX + 48];

	snprintf(path, sizeof(path), "%s/jobs/" JOB_USER_GROUP "%u", d->cgroup, uid);
	(void)rmdir(path);
}

int user_cgroups_update(struct mosixd *d, struct err *e)
{
	_cleanup_dir_ DIR *dir = NULL;
	char path[CGROUP_PATH_MAX + 16];
	const struct dirent *entry;
	int result;

	snprintf(path, sizeof(path), "%s/jobs", d->cgroup);
	result = fd_opendir(AT_FDCWD, path, &dir);
	if (result < 0)
		return err_sys(e, result, "Cannot apply [users] to the jobs in %s", path);
	while ((entry = readdir(dir))) {
		int r;

		if (strncmp(entry->d_name, JOB_USER_GROUP, strlen(JOB_USER_GROUP)) != 0)
			continue;
		snprintf(path, sizeof(path), "/jobs/%.64s", entry->d_name);
		r = set_limits(d, path, e);
		if (r < 0)
			result = r;
	}
	return result;
}
