/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Maps callers to jobs by their cgroup, and counts their bytes and requests per node. See
 * job_usage.h.
 */
#include "mfsfuse/client/dispatch/job_usage.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/scope_lock.h"
#include "common/system/cgroup.h"
#include "mfsfuse/client/client.h"
#include "mfsfuse/client/kernel_session.h"
#include "mfsfuse/wire/job_groups.h"
#include "mfsfuse/wire/status_rows.h"
#include "proto/mosix.pb-c.h"

#define ROWS_MAX 768u        /* fits one message; further rows are not counted */
#define CALLERS_MAX 4096     /* the cache of callers is flushed at this size */
#define CALLER_CACHE_MS 2000 /* how long a pid is trusted to mean the same process */

/* A process and the copy of a job that it belongs to; job 0: none. */
struct caller {
	pid_t pid;
	uint32_t gen;
	uint64_t job, until_ms;
	UT_hash_handle hh;
};

struct row_key {
	uint64_t job;
	uint32_t gen, node;
};

struct row {
	struct row_key key;
	uint64_t in, out, requests; /* bytes read, bytes written, number of requests */
	UT_hash_handle hh;
};

static struct {
	char jobs[512];       /* prefix of the names of jobs' cgroups; "": do not count */
	char path[512];       /* the same as a path in the cgroup file system */
	pthread_mutex_t lock; /* protects the two tables */
	struct caller *callers;
	struct row *rows;
} usage = {.lock = PTHREAD_MUTEX_INITIALIZER};

void usage_init(void)
{
	if (cgroup_name_of(getpid(), usage.jobs, sizeof(usage.jobs)) < 0 ||
	    cgroup_self(usage.path, sizeof(usage.path)) < 0 ||
	    job_groups_from_own(usage.jobs, sizeof(usage.jobs)) < 0 ||
	    job_groups_from_own(usage.path, sizeof(usage.path)) < 0)
		usage.jobs[0] = '\0';
}

static void find_job(struct caller *c)
{
	size_t len = strlen(usage.jobs);
	char name[512];

	if (cgroup_name_of(c->pid, name, sizeof(name)) < 0 || strncmp(name, usage.jobs, len) != 0 ||
	    !jobid_from_group(name + len, &c->job, &c->gen))
		c->job = 0;
}

static void forget_callers(uint64_t now, bool all)
{
	struct caller *c, *next;

	HASH_ITER (hh, usage.callers, c, next) {
		if (!all && c->until_ms > now)
			continue;
		HASH_DEL(usage.callers, c);
		free(c);
	}
}

static struct caller *caller_of(pid_t pid)
{
	uint64_t now = (uint64_t)clock_ms();
	struct caller *c;

	HASH_FIND(hh, usage.callers, &pid, sizeof(pid), c);
	if (c && c->until_ms > now)
		return c;
	if (!c) {
		if (HASH_COUNT(usage.callers) >= CALLERS_MAX)
			forget_callers(now, true);
		HASH_ADD_NEW(usage.callers, pid, pid, c);
		if (!c)
			return NULL;
	}
	c->until_ms = now + CALLER_CACHE_MS;
	find_job(c);
	return c;
}

static struct row *row_of(const struct caller *c, uint32_t node)
{
	const struct row_key key = {.job = c->job, .gen = c->gen, .node = node};
	struct row *r;

	HASH_FIND(hh, usage.rows, &key, sizeof(key), r);
	if (!r && HASH_COUNT(usage.rows) < ROWS_MAX)
		HASH_ADD_NEW(usage.rows, key, key, r);
	return r;
}

static void usage_add(pid_t pid, uint32_t node, uint64_t bytes_read, uint64_t bytes_written,
		      uint64_t requests)
{
	struct caller *c;
	struct row *r;

	if (!usage.jobs[0] || pid <= 0 || !node)
		return;
	LOCK_SCOPE(&usage.lock);
	c = caller_of(pid);
	r = c && c->job ? row_of(c, node) : NULL;
	if (r) {
		r->in += bytes_read;
		r->out += bytes_written;
		r->requests += requests;
	}
}

void usage_count(pid_t pid, struct peer *p, uint64_t bytes_read, uint64_t bytes_written)
{
	p->counts.read_bytes += bytes_read;
	p->counts.written_bytes += bytes_written;
	usage_add(pid, p->number, bytes_read, bytes_written, 0);
}

void usage_count_request(pid_t pid, struct peer *p)
{
	p->counts.requests++;
	usage_add(pid, p->number, 0, 0, 1);
}

bool usage_job_is_new(pid_t pid, int seconds)
{
	const size_t len = strlen(usage.jobs);
	char name[512], path[sizeof(usage.path) + sizeof(name)];
	struct stat st;

	if (!len || cgroup_name_of(pid, name, sizeof(name)) < 0 ||
	    strncmp(name, usage.jobs, len) != 0)
		return false;
	snprintf(path, sizeof(path), "%s%.*s", usage.path, (int)strcspn(name + len, "/"),
		 name + len);
	return stat(path, &st) == 0 && llabs(time(NULL) - st.st_mtime) < seconds;
}

uint64_t usage_job_of(pid_t pid)
{
	const struct caller *c;

	if (!usage.jobs[0] || pid <= 0)
		return 0;
	LOCK_SCOPE(&usage.lock);
	c = caller_of(pid);
	return c ? c->job : 0;
}

void usage_each_job(bool (*take)(const char *cgroup, uint64_t job, void *unused))
{
	if (usage.jobs[0])
		(void)job_groups_each(usage.path, take, NULL);
}

static bool is_home_of(const char *path, uint64_t job, void *node)
{
	return jobid_home(job) == *(const uint32_t *)node;
}

bool usage_is_at_home(pid_t pid, uint32_t node)
{
	struct caller *c;

	if (!usage.jobs[0])
		return false;
	/* The kernel itself is writing pages back, perhaps those of a job. */
	if (pid <= 0)
		return job_groups_each(usage.path, is_home_of, &node);
	LOCK_SCOPE(&usage.lock);
	c = caller_of(pid);
	return c && c->job && jobid_home(c->job) == node;
}

/* Returns the rows and leaves the table empty. */
static struct row *take_rows(void)
{
	LOCK_SCOPE(&usage.lock);
	forget_callers((uint64_t)clock_ms(), false);
	return steal_ptr(usage.rows);
}

static void fill_row_message(Mosix__MfsUseRow *m, const struct row *r)
{
	mosix__mfs_use_row__init(m);
	m->has_job = m->has_gen = m->has_node = m->has_read_bytes = m->has_written_bytes = true;
	m->job = r->key.job;
	m->gen = r->key.gen;
	m->node = r->key.node;
	m->read_bytes = r->in;
	m->written_bytes = r->out;
	m->has_requests = true;
	m->requests = r->requests;
}

static void collect_peer(struct status_rows *rows, struct peer *p)
{
	Mosix__MfsPeerRow *row;

	LOCK_SCOPE(&p->lock);
	row = p->wake_fd < 0 ? NULL : status_add(rows, p->number);
	if (row) {
		row->view = p->view;
		row->connected = p->stream != NULL;
		row->delegating = p->deleg_on;
		row->open_files = HASH_COUNT(p->files);
		row->requests = p->counts.requests;
		row->read_bytes = p->counts.read_bytes;
		row->written_bytes = p->counts.written_bytes;
		row->early_writes = p->write_window.total;
		row->unsent_bytes = p->write_window.bytes;
	}
}

int usage_report(struct chan *c)
{
	static struct status_rows status;
	static uint64_t sent_fetched;
	struct row *rows = take_rows(), *r, *next;
	unsigned int n = HASH_COUNT(rows), i = 0;
	_cleanup_free_ Mosix__MfsUseRow *all = calloc(n ? n : 1, sizeof(*all));
	_cleanup_free_ Mosix__MfsUseRow **list = calloc(n ? n : 1, sizeof(*list));
	Mosix__MfsUsage m = MOSIX__MFS_USAGE__INIT;

	HASH_ITER (hh, rows, r, next) {
		if (all && list) {
			fill_row_message(&all[i], r);
			list[i] = &all[i];
			i++;
		}
		HASH_DEL(rows, r);
		free(r);
	}
	m.sealed_fetched = session_fetched(true);
	m.fetched = session_fetched(false) + m.sealed_fetched;
	m.has_fetched = m.has_sealed_fetched = m.fetched != sent_fetched;
	status.count = 0;
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		collect_peer(&status, p);
	m.n_servers = status.count;
	m.servers = status.list;
	if (!status_check_changed(&status) && !i && !m.has_fetched)
		return 0;
	sent_fetched = m.fetched;
	m.n_rows = i;
	m.rows = list;
	return msg_send(c, MOSIX__MSG_TYPE__MSG_MFS_USAGE, &m.base, -1);
}
