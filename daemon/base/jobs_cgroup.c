/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the place of the jobs' cgroup, and sets its weight and its ceiling; see jobs_cgroup.h. */
#include "daemon/base/jobs_cgroup.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/kernel_file.h"
#include "common/system/proc.h"
#include "daemon/base/cgroups.h"
#include "policy/balance/weight.h"

/* The kernel throttles jobs hard that are further above their ceiling. */
#define OVERRUN_SHARE 128
/* Other releases of systemd start a service in its own cgroup, which controllers below forbid. */
#define SUBGROUP_FIRST 254
#define SUBGROUP_LAST 257

struct place {
	char unit[CGROUP_PATH_MAX]; /* "": this node has no such place */
	char unit_name[CGROUP_PATH_MAX];
};

static struct {
	struct place own, top;
	const struct place *place;
	char path[CGROUP_PATH_MAX];
	uint32_t weight;
	uint64_t ceiling_bytes;
} jobs;

/* ------------------------------------------------------------------ the place */

static bool is_at_top(void)
{
	return jobs.place == &jobs.top;
}

static bool has_limit(const char *group)
{
	static const char *const files[] = {"cpu.max",         "cpuset.cpus", "cpuset.mems",
					    "io.max",          "memory.high", "memory.max",
					    "memory.swap.max", "pids.max"};
	char text[16];

	for (size_t i = 0; i < ARRAY_SIZE(files); i++)
		if (kernel_file_read(group, files[i], text, sizeof(text)) && *text >= '0' &&
		    *text <= '9')
			return true;
	return false;
}

static bool has_own_weight(const char *group)
{
	static const char *const defaults[][2] = {
		{"cpu.weight", "100\n"}, {"cpu.idle", "0\n"}, {"io.weight", "default 100\n"}};
	char text[32];

	for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
		if (kernel_file_read(group, defaults[i][0], text, sizeof(text)) &&
		    strcmp(text, defaults[i][1]) != 0)
			return true;
	return false;
}

static bool is_top_usable(void)
{
	if (!*jobs.top.unit || has_limit(jobs.own.unit) || has_own_weight(jobs.own.unit) ||
	    has_limit(cgroup_below(jobs.own.unit, "..").s))
		return false;
	/* systemd removes the cgroup of a unit without a process as soon as it is empty. */
	return cgroup_pids(cgroup_below(jobs.top.unit, "main").s, NULL, 0) > 0 ||
	       cgroup_pids(jobs.top.unit, NULL, 0) > 0;
}

/* A group with processes cannot pass controllers on, and systemd before 254 leaves one there. */
static void count_memory(void)
{
	const struct cgroup_path keeper = cgroup_below(jobs.top.unit, "main");
	pid_t pid;

	(void)cgroup_create(keeper.s);
	cgroups_hide_from_oomd(keeper.s);
	if (cgroup_pids(jobs.top.unit, &pid, 1) > 0)
		(void)cgroup_enter(keeper.s, pid);
	if (cgroup_enable(jobs.top.unit, "memory") == 0)
		(void)cgroup_enable(jobs.path, "memory");
}

static int settle(const struct place *p, struct err *e)
{
	const struct cgroup_path path = cgroup_below(p->unit, "jobs");
	const int r = cgroup_create(path.s);

	if (r < 0 && r != -EEXIST)
		return err_sys(e, r, "Cannot make the control group %s", path.s);
	if (strlen(path.s) >= sizeof(jobs.path))
		return err_sys(e, -ENAMETOOLONG, "Cannot use the control group %s", path.s);
	jobs.place = p;
	memcpy(jobs.path, path.s, strlen(path.s) + 1);
	if (is_at_top())
		count_memory();
	/* An earlier daemon may have been killed. */
	jobs.weight = 0;
	jobs.ceiling_bytes = UINT64_MAX;
	jobs_cgroup_done();
	return 1;
}

static bool has_copies(const struct place *p)
{
	struct stat st;

	return *p->unit && stat(cgroup_below(p->unit, "jobs").s, &st) == 0 && st.st_nlink > 2;
}

static bool exists(const struct place *p)
{
	return *p->unit && access(cgroup_below(p->unit, "jobs").s, F_OK) == 0;
}

int jobs_cgroup_init(const char *service, const char *service_name, struct err *e)
{
	const struct place *p = &jobs.own;
	int r;

	snprintf(jobs.own.unit, sizeof(jobs.own.unit), "%s", service);
	snprintf(jobs.own.unit_name, sizeof(jobs.own.unit_name), "%s", service_name);
	jobs.top = jobs.own;
	if (!cgroup_to_jobs_unit(jobs.top.unit) || !cgroup_to_jobs_unit(jobs.top.unit_name))
		*jobs.top.unit = '\0';
	/* A guest of the earlier daemon may be about to make its cgroup in the existing group. */
	if ((exists(&jobs.top) && !has_copies(&jobs.own)) ||
	    (!exists(&jobs.own) && is_top_usable()))
		p = &jobs.top;
	r = settle(p, e);
	return r < 0 ? r : 0;
}

void jobs_cgroup_done(void)
{
	jobs_cgroup_set_weight(WEIGHT_FULL);
	jobs_cgroup_set_ceiling(0);
}

int jobs_cgroup_prepare(bool is_unused, struct err *e)
{
	const bool is_gone = access(jobs.path, F_OK) < 0;
	const struct place *best;

	if (!is_gone && !is_unused)
		return 0;
	best = is_top_usable() ? &jobs.top : &jobs.own;
	if (!is_gone && (best == jobs.place || cgroup_remove(jobs.path) < 0))
		return 0;
	jobs_cgroup_done();
	log_info("Jobs now run in the control group %s/jobs", best->unit_name);
	return settle(best, e);
}

const char *jobs_cgroup_path(void)
{
	return jobs.path;
}

bool jobs_cgroup_find_anchor(char *ret, size_t size)
{
	snprintf(ret, size, "%s", cgroup_below(jobs.top.unit, "main").s);
	return is_at_top() && access(ret, F_OK) == 0;
}

const char *jobs_cgroup_rest(const char *name)
{
	return cgroup_rest_of_job(name, jobs.place->unit_name);
}

bool jobs_cgroup_counts_memory(void)
{
	return is_at_top();
}

/* systemd's private library has the version in its name. Returns 0 for another init. */
static uint32_t read_systemd_version(void)
{
	_cleanup_free_ char *maps = NULL;

	if (proc_read(1, "maps", &maps) < 0)
		return 0;
	return TEST_NUMBER("daemon/systemd",
			   (uint32_t)number_after(maps, "/libsystemd-shared-", 10));
}

bool jobs_cgroup_may_enable(const char *controller)
{
	char enabled[128];
	uint32_t version;

	if (is_at_top() ||
	    (kernel_file_read(jobs.own.unit, "cgroup.subtree_control", enabled, sizeof(enabled)) &&
	     strstr(enabled, controller)))
		return true;
	version = read_systemd_version();
	return !version || (version >= SUBGROUP_FIRST && version <= SUBGROUP_LAST);
}

/* ------------------------------------------------------------------ giving way */

void jobs_cgroup_set_weight(uint32_t weight)
{
	char text[16];

	/* A low weight is written each time, because a reload of systemd resets it. */
	if (!is_at_top() || (weight == WEIGHT_FULL && jobs.weight == WEIGHT_FULL))
		return;
	snprintf(text, sizeof(text), "%" PRIu32, weight);
	jobs.weight = cgroup_write(jobs.top.unit, "cpu.weight", text) < 0 ? WEIGHT_FULL : weight;
}

bool jobs_cgroup_gives_way(void)
{
	return is_at_top() && jobs.weight < WEIGHT_FULL;
}

void jobs_cgroup_set_ceiling(uint64_t bytes)
{
	char text[32] = "max";

	if (!is_at_top())
		return;
	if (bytes) {
		const uint64_t ceiling = jobs.ceiling_bytes;
		uint64_t now;

		if (!kernel_file_read(jobs.path, "memory.current", text, sizeof(text)))
			return;
		now = number_after(text, "", 10);
		if (bytes <= ceiling && now <= ceiling + ceiling / OVERRUN_SHARE)
			return;
		/* With a lower number, the write would wait for the disk. */
		bytes = MAX(bytes, now);
		snprintf(text, sizeof(text), "%" PRIu64, bytes);
	}
	if (bytes != jobs.ceiling_bytes)
		(void)cgroup_write(jobs.path, "memory.high", text);
	jobs.ceiling_bytes = bytes;
}
