/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a short-lived table of processes and their jobs; see callers.h. */
#include "mfsfuse/client/base/callers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/scope_lock.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "mfsfuse/wire/hash_table.h"
#include "mfsfuse/wire/job_groups.h"
#define CALLERS_MAX 4096     /* the cache of callers is flushed at this size */
#define CALLER_CACHE_MS 2000 /* how long a pid is trusted to mean the same process */

/* A process and the copy of a job that it belongs to; job 0: none. */
struct caller {
	pid_t pid;
	uint32_t gen;
	uint64_t job, until_ms;
	UT_hash_handle hh;
};

static struct {
	struct job_groups groups;
	pthread_mutex_t lock; /* protects the table */
	struct caller *callers;
} known = {.lock = PTHREAD_MUTEX_INITIALIZER};

void callers_init(void)
{
	job_groups_find(&known.groups);
}

static void find_job(struct caller *c)
{
	const char *rest = NULL;
	char name[512];

	if (cgroup_name_of(c->pid, name, sizeof(name)) == 0)
		rest = job_groups_rest(&known.groups, name, NULL);
	if (!rest || !jobid_from_group(rest, &c->job, &c->gen))
		c->job = 0;
}

static void forget_callers(uint64_t now, bool all)
{
	struct caller *c, *next;

	HASH_ITER (hh, known.callers, c, next) {
		if (!all && c->until_ms > now)
			continue;
		HASH_DEL(known.callers, c);
		free(c);
	}
}

void callers_expire(void)
{
	LOCK_SCOPE(&known.lock);
	forget_callers((uint64_t)clock_ms(), false);
}

static struct caller *caller_of(pid_t pid)
{
	uint64_t now = (uint64_t)clock_ms();
	struct caller *c;

	HASH_FIND(hh, known.callers, &pid, sizeof(pid), c);
	if (c && c->until_ms > now)
		return c;
	if (!c) {
		if (HASH_COUNT(known.callers) >= CALLERS_MAX)
			forget_callers(now, true);
		HASH_ADD_NEW(known.callers, pid, pid, c);
		if (!c)
			return NULL;
	}
	c->until_ms = now + CALLER_CACHE_MS;
	find_job(c);
	return c;
}

uint64_t caller_copy(pid_t pid, uint32_t *ret_generation)
{
	const struct caller *c;

	if (!known.groups.count || pid <= 0)
		return 0;
	LOCK_SCOPE(&known.lock);
	c = caller_of(pid);
	if (!c)
		return 0;
	*ret_generation = c->gen;
	return c->job;
}

uint64_t caller_job(pid_t pid)
{
	uint32_t generation;

	return caller_copy(pid, &generation);
}

bool caller_job_is_new(pid_t pid, int seconds)
{
	struct cgroup_path jobs;
	const char *rest = NULL;
	char name[512];
	struct stat st;

	if (cgroup_name_of(pid, name, sizeof(name)) == 0)
		rest = job_groups_rest(&known.groups, name, &jobs);
	if (!rest)
		return false;
	name[(size_t)(rest - name) + strcspn(rest, "/")] = '\0';
	return stat(cgroup_below(jobs.s, rest).s, &st) == 0 &&
	       llabs(time(NULL) - st.st_mtime) < seconds;
}

void callers_each_job(bool (*take)(const char *cgroup, uint64_t job, void *unused))
{
	(void)job_groups_each(&known.groups, take, NULL);
}

static bool is_home_of(const char *path, uint64_t job, void *node)
{
	return jobid_home(job) == *(const uint32_t *)node;
}

bool caller_is_at_home(pid_t pid, uint32_t node)
{
	struct caller *c;

	if (!known.groups.count)
		return false;
	/* The kernel itself is writing pages back, perhaps those of a job. */
	if (pid <= 0)
		return job_groups_each(&known.groups, is_home_of, &node);
	LOCK_SCOPE(&known.lock);
	c = caller_of(pid);
	return c && c->job && jobid_home(c->job) == node;
}

bool request_is_from_criu(fuse_req_t req)
{
	const struct fuse_ctx *ctx = fuse_req_ctx(req);
	_cleanup_free_ char *name = NULL;
	uid_t real;

	/* criu accesses files with the IDs of the job's user, but its real user is root. */
	return proc_read(ctx->pid, "comm", &name) == 0 && strcmp(name, "criu\n") == 0 &&
	       proc_uid(ctx->pid, &real) == 0 && real == 0;
}
