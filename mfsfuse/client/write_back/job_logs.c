/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the table of mapped logs; see job_logs.h. */
#include "mfsfuse/client/write_back/job_logs.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "common/change_log/file.h"
#include "common/change_log/rules.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/watchdog_sleep.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the table */
static struct job_log *table;
static atomic_int busy; /* entries under way, and failed logs in the table */

static void drop_ended_logs(void)
{
	struct job_log *l, *next;

	HASH_ITER (hh, table, l, next) {
		if (l->refs || !l->shared->is_over)
			continue;
		HASH_DEL(table, l);
		busy -= l->shared->has_failed;
		change_log_unmap(l->shared);
		free(l);
	}
}

static struct job_log *add_log(uint64_t job)
{
	struct change_log *shared = change_log_map(job);
	struct job_log *l;

	if (!shared)
		return NULL;
	drop_ended_logs();
	HASH_ADD_NEW(table, job, job, l);
	if (!l) {
		change_log_unmap(shared);
		return NULL;
	}
	l->shared = shared;
	busy += shared->has_failed;
	return l;
}

static struct job_log *find_log(uint64_t job, bool may_add)
{
	struct job_log *l;

	LOCK_SCOPE(&lock);
	HASH_FIND(hh, table, &job, sizeof(job), l);
	if (!l && job && may_add)
		l = add_log(job);
	if (!l || l->shared->is_over)
		return NULL;
	l->refs++;
	return l;
}

struct job_log *job_log_find(uint64_t job)
{
	return find_log(job, false);
}

struct job_log *job_log_get(uint64_t job)
{
	return find_log(job, true);
}

struct job_log *job_log_of_caller(fuse_req_t req, const struct peer *p)
{
	const struct fuse_ctx *caller = fuse_req_ctx(req);
	const uint64_t job =
		p->view || !(p->features & MFS_FEATURE_LOG) ? 0 : caller_job(caller->pid);
	_cleanup_log_ struct job_log *l = jobid_home(job) == p->number ? job_log_get(job) : NULL;

	return l && l->shared->is_open && l->shared->uid == caller->uid ? steal_ptr(l) : NULL;
}

void job_log_putp(struct job_log **l)
{
	if (*l)
		steal_ptr(*l)->refs--;
}

bool job_logs_are_busy(void)
{
	return busy;
}

void job_logs_count_entry(int change)
{
	busy += change;
}

void job_log_fail(struct job_log *l, const char *text)
{
	if (l->shared->has_failed)
		return;
	log_warn("Job %s: %s", jobid_str(l->job).s, text);
	strlcpy(l->shared->failure, text, sizeof(l->shared->failure));
	busy++;
	change_log_settle(l->shared, 0, false);
	watchdog_kick();
}

void job_logs_take_over(void)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	uint64_t job;

	if (fd_opendir(AT_FDCWD, CHANGE_LOG_DIR, &dir) < 0)
		return;
	while ((e = readdir(dir))) {
		_cleanup_log_ struct job_log *l =
			jobid_parse(e->d_name, &job) < 0 ? NULL : job_log_get(job);

		if (l && !l->has_restored_entry &&
		    !change_log_has_reached(l->shared, change_log_mark(l->shared)))
			job_log_fail(l, "The job's last changes to its files may be lost, because "
					"the mosix-mfs of its node has failed");
	}
}
