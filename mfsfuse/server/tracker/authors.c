/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps threads to jobs; see authors.h. */
#include "mfsfuse/server/tracker/authors.h"

#include <unistd.h>
#include <linux/openat2.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/system/cgroup.h"
#include "common/system/mountinfo.h"
#include "common/system/proc.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/tracker/local_files.h"
#include "mfsfuse/wire/hash_table.h"
#include "mfsfuse/wire/job_groups.h"

#define GROUPS_MAX 48 /* by default, all programs of root together get 128 */
#define THREADS_MAX 65536u
#define DEPTH_MAX 32
#define MEMBER_MS 1000
#define SPEAKER_MS 5000

struct thread {
	pid_t tid;
	uint32_t job;
	int64_t until_ms;
	bool is_gone;
	UT_hash_handle hh;
};

static char own_cgroup[512];
static struct job_groups job_groups;
static struct thread *known;
static struct thread *members; /* count only once they are gone */
static struct group {
	uint32_t job;
	struct change_queue *changes;
} groups[GROUPS_MAX];

void authors_init(void)
{
	if (cgroup_name_of(getpid(), own_cgroup, sizeof(own_cgroup)) == 0)
		job_groups_find(&job_groups);
}

static struct thread *find_thread(struct thread *table, pid_t tid)
{
	struct thread *t;

	HASH_FIND(hh, table, &tid, sizeof(tid), t);
	return t;
}

static void remember(struct thread **table, pid_t tid, uint32_t job, int64_t until_ms)
{
	struct thread *t = find_thread(*table, tid);

	if (!t && tid > 0 && HASH_COUNT(*table) < THREADS_MAX)
		HASH_ADD_NEW(*table, tid, tid, t);
	if (!t)
		return;
	t->job = job;
	t->until_ms = until_ms;
	t->is_gone = false;
}

static void note_member(const struct change_event *e, void *group)
{
	remember(&members, e->tid, ((struct group *)group)->job, clock_ms() + MEMBER_MS);
}

static void read_groups(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(groups); i++)
		if (groups[i].job)
			change_queue_read(groups[i].changes, note_member, &groups[i]);
}

/* Returns false if the thread is gone. */
static bool read_cgroup(pid_t tid, uint32_t *ret_job)
{
	const char *rest;
	char name[512];
	uint64_t job;
	uint32_t gen;

	*ret_job = 0;
	if (cgroup_name_of(tid, name, sizeof(name)) < 0)
		return false;
	rest = job_groups_rest(&job_groups, name, NULL);
	if (rest && jobid_from_group(rest, &job, &gen) && jobid_home(job) == server.node)
		*ret_job = jobid_seq(witness_root_of(job));
	return true;
}

bool authors_is_part_of(pid_t pid, uint32_t job)
{
	char name[sizeof(own_cgroup)];
	uint32_t found;

	return (read_cgroup(pid, &found) && found == job) ||
	       (cgroup_name_of(pid, name, sizeof(name)) == 0 && strcmp(name, own_cgroup) == 0);
}

static uint32_t look_up(pid_t tid)
{
	const struct thread *t;
	uint32_t job;

	if (read_cgroup(tid, &job))
		return job;
	read_groups();
	t = find_thread(members, tid);
	return t ? t->job : AUTHORS_UNKNOWN;
}

uint32_t authors_find(pid_t tid)
{
	const struct thread *t = find_thread(known, tid);
	uint32_t job;

	if (t || tid <= 0)
		return t ? t->job : 0;
	job = look_up(tid);
	remember(&known, tid, job, 0);
	return job;
}

static void expire(struct thread **table, int64_t now_ms)
{
	struct thread *t, *next;

	HASH_ITER (hh, *table, t, next) {
		if (t->until_ms < now_ms) {
			HASH_DEL(*table, t);
			free(t);
		}
	}
}

/* A member stays while it is in its job, and then until its last events have been read. */
static void renew_members(int64_t now_ms)
{
	for (struct thread *t = members; t; t = t->hh.next) {
		uint32_t job;

		if (t->is_gone || t->until_ms >= now_ms)
			continue;
		t->is_gone = !read_cgroup(t->tid, &job);
		if (t->is_gone)
			t->until_ms = clock_ms();
		else if (job == t->job)
			t->until_ms = clock_ms() + MEMBER_MS;
	}
}

void authors_expire(void)
{
	/* All events from before the previous call have been read, however long that took. */
	static int64_t previous_ms = 1;

	expire(&known, previous_ms);
	renew_members(previous_ms);
	expire(&members, previous_ms);
	previous_ms = clock_ms();
	read_groups();
}

void authors_set_thread(pid_t tid, uint32_t job)
{
	remember(&known, tid, job, job ? INT64_MAX : 0);
}

bool authors_is_working_for_job(pid_t tid)
{
	const struct thread *t = find_thread(known, tid);

	return t && t->until_ms == INT64_MAX;
}

void authors_add_speaker(pid_t pid, uint32_t job)
{
	remember(&known, pid, job, clock_ms() + SPEAKER_MS);
}

struct descent {
	uint32_t job;
	int depth;
};

static int add_descendants(void *arg, pid_t pid)
{
	struct descent d = *(const struct descent *)arg;

	remember(&members, pid, d.job, clock_ms() + MEMBER_MS);
	if (++d.depth < DEPTH_MAX)
		(void)proc_each_child(pid, add_descendants, &d);
	return 0;
}

void authors_add_members(pid_t init, uint32_t job)
{
	(void)add_descendants(&(struct descent){job, 0}, init);
}

struct change_queue *authors_open_queue(pid_t init)
{
	_cleanup_(mount_table_done) struct mount_table mounts = {0};
	_cleanup_fd_ int root = open(proc_path(init, "root").s, O_PATH | O_CLOEXEC);
	struct change_queue *changes = NULL;

	if (root >= 0 && mount_table_read(&mounts, init) >= 0)
		changes = change_queue_new(CHANGES_BOUNDED);
	for (size_t i = 0; changes && i < mounts.count; i++) {
		_cleanup_fd_ int top = -1;

		if (local_files_is_local(mounts.lines[i].type))
			top = open_resolved(root, mounts.lines[i].point, O_PATH,
					    RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);
		if (top >= 0)
			(void)change_queue_watch(changes, FAN_MARK_MOUNT,
						 FAN_OPEN_EXEC | FAN_MODIFY | FAN_CLOSE_WRITE, top);
	}
	return changes;
}

bool authors_has_queue(uint32_t job)
{
	for (size_t i = 0; job && i < ARRAY_SIZE(groups); i++)
		if (groups[i].job == job)
			return true;
	return false;
}

struct change_queue *authors_swap_queue(uint32_t job, struct change_queue *queue)
{
	struct change_queue *former;
	struct group *place = NULL;

	read_groups();
	for (struct group *g = groups; job && g < groups + ARRAY_SIZE(groups); g++)
		if (g->job == job || (!g->job && !place))
			place = g;
	if (!place)
		return queue;
	former = place->changes;
	*place = (struct group){queue ? job : 0, queue};
	return former;
}
