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

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/system/kernel_file.h"
#include "daemon/base/jobs_cgroup.h"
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

/* Enables @controller for the users' cgroups, which requires enabling it in each ancestor. */
static int enable_controller(const char *controller)
{
	const int r = cgroup_enable(cgroup_below(jobs_cgroup_path(), "..").s, controller);

	return r < 0 ? r : cgroup_enable(jobs_cgroup_path(), controller);
}

static bool is_limit_in_force(const char *cgroup, const struct cgroup_limit *l)
{
	char text[sizeof(l->value)];

	if (!kernel_file_read(cgroup, l->file, text, sizeof(text)))
		return false;
	text[strcspn(text, "\n")] = '\0';
	return strcmp(text, l->value) == 0;
}

static int set_limit(const char *cgroup, const struct cgroup_limit *l)
{
	int r = FAIL_POINT("daemon/user-limit");

	if (r < 0 || TEST_NUMBER("daemon/skip-user-limits", 0))
		return r;
	/* Each write to cpu.max gives the cgroup a fresh quota. */
	if (is_limit_in_force(cgroup, l))
		return 0;
	r = enable_controller(l->controller);
	return r < 0 ? r : cgroup_write(cgroup, l->file, l->value);
}

/*
 * Linux limits swap apart from memory, so a limit on their sum allows none. The kernel would kill
 * jobs that are in the swap already, so these keep it. A kernel may lack these files.
 */
static void limit_swap(const char *cgroup, const struct cgroup_limit *memory)
{
	char text[32];

	if (!is_limit_set(memory))
		(void)cgroup_write(cgroup, "memory.swap.max", "max");
	else if (kernel_file_read(cgroup, "memory.swap.current", text, sizeof(text)) &&
		 strcmp(text, "0\n") == 0)
		(void)cgroup_write(cgroup, "memory.swap.max", "0");
}

/* Sets as many limits as it can, and fails if one is missing. */
static int set_limits(const struct mosixd *d, const char *cgroup, struct err *e)
{
	struct cgroup_limit limits[LIMITS];
	int result = 0;

	configured_limits(d, limits);
	for (const struct cgroup_limit *l = limits; l < limits + LIMITS; l++) {
		int r = 0;

		if (is_limit_set(l) && !jobs_cgroup_may_enable(l->controller))
			return err_set(
				e, -ENOTSUP,
				"Users' jobs cannot be limited as [users] says: this systemd could "
				"then not restart mosixd. The administrator must let jobs run in "
				"mosix-jobs.service: see CONTROL GROUPS in mosixd(8)");
		if (is_limit_set(l))
			r = set_limit(cgroup, l);
		else /* the file is missing if the limit was never set */
			(void)cgroup_write(cgroup, l->file, l->value);
		if (r < 0)
			result = err_set(e, r,
					 "Users' jobs cannot be limited as [users] says: %s of "
					 "control groups: %s. The administrator must delegate the "
					 "%s controller to mosixd, or remove the limit",
					 l->file, strerror(-r), l->controller);
	}
	limit_swap(cgroup, &limits[0]);
	return result;
}

bool user_is_limited(const struct mosixd *d, uint32_t uid)
{
	const struct conf *c = &d->config.conf;

	return uid != 0 && (c->user_memory || c->user_processes || c->user_cpus);
}

struct cgroup_path user_cgroup_path(uint32_t uid)
{
	char name[32];

	snprintf(name, sizeof(name), JOB_USER_GROUP "%u", uid);
	return cgroup_below(jobs_cgroup_path(), name);
}

int user_cgroup_prepare(struct mosixd *d, uint32_t uid, struct err *e)
{
	const struct cgroup_path path = user_cgroup_path(uid);
	int r = cgroup_create(path.s);

	if (r == 0 && jobs_cgroup_counts_memory())
		(void)cgroup_enable(path.s, "memory");
	if (r < 0 && r != -EEXIST)
		err_sys(e, r, "Users' jobs cannot be limited as [users] says: cannot make %s",
			path.s);
	else
		r = set_limits(d, path.s, e);
	if (r < 0)
		log_err("%s", e->text);
	return r;
}

void user_cgroup_remove_if_empty(uint32_t uid)
{
	(void)rmdir(user_cgroup_path(uid).s);
}

int user_cgroups_update(struct mosixd *d, struct err *e)
{
	_cleanup_dir_ DIR *dir = NULL;
	const char *path = jobs_cgroup_path();
	const struct dirent *entry;
	int result;

	result = fd_opendir(AT_FDCWD, path, &dir);
	if (result == -ENOENT) /* systemd has removed the empty group */
		return 0;
	if (result < 0)
		return err_sys(e, result, "Cannot apply [users] to the jobs in %s", path);
	while ((entry = readdir(dir))) {
		int r;

		if (strncmp(entry->d_name, JOB_USER_GROUP, strlen(JOB_USER_GROUP)) != 0)
			continue;
		r = set_limits(d, cgroup_below(path, entry->d_name).s, e);
		if (r < 0)
			result = r;
	}
	return result;
}

int user_cgroup_limit_copy(const char *cgroup, uint32_t uid, uint32_t cpus, uint32_t memory_mib,
			   struct err *e)
{
	struct cgroup_limit limits[] = {{"memory", "memory.max", "max"}, {"cpu", "cpu.max", "max"}};

	if (memory_mib)
		snprintf(limits[0].value, sizeof(limits[0].value), "%lu",
			 (uint64_t)memory_mib << 20);
	if (cpus)
		snprintf(limits[1].value, sizeof(limits[1].value), "%lu %lu",
			 cpus * CPU_PERIOD_USEC, CPU_PERIOD_USEC);
	for (const struct cgroup_limit *l = limits; l < limits + ARRAY_SIZE(limits); l++) {
		int r;

		if (!is_limit_set(l)) {
			(void)cgroup_write(cgroup, l->file, l->value);
			continue;
		}
		r = jobs_cgroup_may_enable(l->controller) ? enable_controller(l->controller)
							  : -ENOTSUP;
		if (r == 0 && uid)
			r = cgroup_enable(user_cgroup_path(uid).s, l->controller);
		if (r == 0)
			r = set_limit(cgroup, l);
		if (r < 0)
			return err_sys(e, r, "cannot set %s of control groups v2", l->file);
	}
	limit_swap(cgroup, &limits[0]);
	return 0;
}
