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

static void set_limits(const struct mosixd *d, const char *cgroup)
{
	struct cgroup_limit l[LIMITS];
	int r;

	configured_limits(d, l);
	for (size_t i = 0; i < LIMITS; i++) {
		r = is_limit_set(&l[i]) ? enable_controller(d, l[i].controller) : 0;
		if (r == 0)
			r = write_cgroup_file(d, cgroup, l[i].file, l[i].value);
		/* Resetting a limit may fail: its file is missing if it was never set. */
		if (r < 0 && is_limit_set(&l[i]))
			log_err("Users' jobs cannot be limited as [users] says: %s of control "
				"groups: %s",
				l[i].file, strerror(-r));
	}
}

bool user_cgroup_prepare(struct mosixd *d, uint32_t uid)
{
	const struct conf *c = &d->config.conf;
	char cgroup[32], path[CGROUP_PATH_MAX + 48];
	int r;

	if (uid == 0 || !(c->user_memory || c->user_processes || c->user_cpus))
		return false;
	snprintf(cgroup, sizeof(cgroup), "/jobs/" JOB_USER_GROUP "%u", uid);
	snprintf(path, sizeof(path), "%s%s", d->cgroup, cgroup);
	r = cgroup_create(path);
	if (r < 0 && r != -EEXIST) {
		log_err("Cannot make the control group %s: %s", path, strerror(-r));
		return false;
	}
	if (r == 0)
		set_limits(d, cgroup);
	return true;
}

void user_cgroup_remove_if_empty(struct mosixd *d, uint32_t uid)
{
	char path[CGROUP_PATH_MAX + 48];

	snprintf(path, sizeof(path), "%s/jobs/" JOB_USER_GROUP "%u", d->cgroup, uid);
	(void)rmdir(path);
}

void user_cgroups_reload(struct mosixd *d)
{
	_cleanup_dir_ DIR *dir = NULL;
	char path[CGROUP_PATH_MAX + 16];
	struct dirent *e;

	snprintf(path, sizeof(path), "%s/jobs", d->cgroup);
	dir = opendir(path);
	while (dir && (e = readdir(dir))) {
		if (strncmp(e->d_name, JOB_USER_GROUP, strlen(JOB_USER_GROUP)) != 0)
			continue;
		snprintf(path, sizeof(path), "/jobs/%.64s", e->d_name);
		set_limits(d, path);
	}
}
