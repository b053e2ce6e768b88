/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the findings about the system trees up to date; see survey.h. */
#include "mfsfuse/server/survey/survey.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/fanotify.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/system_trees.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "common/system/mountinfo.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/wire/start_thread.h"

#define RENEW_MS (24 * 3600 * 1000)
#define OVERFLOW_REST_SECONDS 10

static const char *const tops[] = {"usr", "etc", "opt"};

static struct change_queue *changes;
static int wake = -1, mountinfo = -1;
static atomic_bool is_enabled;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next three */
static struct findings published;
static uint64_t version;
static bool is_busy;

/* The thread's own state. */
struct survey {
	struct findings found;
	int64_t renew_ms;
	uint64_t mount_sum;
	bool has_overflowed;
};

/* ------------------------------------------------------------------ events */

/* Opens the directory @key if it lies on the mount of @top. Keeps no mount busy in between. */
static int open_through(const char *top, const struct object_key *key)
{
	_cleanup_fd_ int mount =
		openat(server.root, top, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct object_key of_top;

	if (mount < 0 || object_key(mount, &of_top) < 0 || of_top.fsid != key->fsid)
		return -1;
	return object_key_open(mount, key, O_PATH | O_DIRECTORY);
}

/* Returns false if @top does not lead to the event's directory. */
static bool examine_through(struct survey *s, const char *top, const struct change_event *e)
{
	_cleanup_fd_ int dir = open_through(top, &e->dir.key);
	char path[PATH_MAX] = "";

	if (dir < 0 || readlink(fd_path(dir).s, path, sizeof(path) - 1) <= 0 ||
	    !system_trees_around(path))
		return false;
	findings_add(&s->found, dir, path, e->dir.name,
		     e->mask & (FAN_CREATE | FAN_MOVED_TO) ? changes : NULL);
	return true;
}

static void take_event(const struct change_event *e, void *survey)
{
	struct survey *s = survey;
	struct object_key root;

	if (!e->dir.known || !e->dir.name) {
		s->has_overflowed |= e->mask & FAN_Q_OVERFLOW;
	} else if (object_key(server.root, &root) == 0 &&
		   !memcmp(&root, &e->dir.key, sizeof(root))) {
		findings_add(&s->found, server.root, "/", e->dir.name, changes);
	} else {
		for (size_t i = 0; i < ARRAY_SIZE(tops) && !examine_through(s, tops[i], e); i++)
			;
	}
}

/* ------------------------------------------------------------------ the whole survey */

/*
 * Returns a number that changes with the mounts in the trees. A job reaches an automounter's mounts
 * through the tree around them, so this unseals such a tree.
 */
static uint64_t examine_mounts(struct findings *f)
{
	_cleanup_(mount_table_done) struct mount_table t = {0};
	uint64_t sum = 0;

	(void)mount_table_read_fd(&t, mountinfo);
	for (size_t i = 0; i < t.count; i++) {
		const struct mountinfo *m = &t.lines[i];

		if (!system_trees_around(m->point))
			continue;
		sum = sum * 31 + (m->id << 33 ^ (uint64_t)m->device << 1) +
		      !strstr(m->mount_options, "noexec");
		if (strcmp(m->type, MOUNT_TYPE_AUTOFS) == 0)
			findings_unseal(f, m->point, "has an automounter");
	}
	return sum;
}

static void renew(struct survey *s)
{
	change_queue_unwatch_all(changes, FAN_MARK_INODE);
	/* A user who may write in a tree must not keep root walking. */
	if (s->has_overflowed)
		sleep(OVERFLOW_REST_SECONDS);
	s->has_overflowed = false;
	s->found = (struct findings){0};
	s->renew_ms = clock_ms() + RENEW_MS;
	if (!is_enabled)
		return;
	s->mount_sum = examine_mounts(&s->found);
	(void)findings_watch(changes, server.root);
	for (size_t i = 0; i < ARRAY_SIZE(tops); i++)
		findings_add(&s->found, server.root, "/", tops[i], changes);
}

/* Returns true if there is work. */
static bool await_change(struct survey *s)
{
	struct pollfd fds[] = {
		{change_queue_fd(changes), POLLIN, 0}, {wake, POLLIN, 0}, {mountinfo, POLLPRI, 0}};
	const int64_t left = s->renew_ms - clock_ms();
	eventfd_t count;

	(void)poll(fds, ARRAY_SIZE(fds), left > 0 ? (int)left : 0);
	if (eventfd_read(wake, &count) == 0 ||
	    (fds[2].revents && is_enabled && examine_mounts(&s->found) != s->mount_sum))
		s->renew_ms = 0;
	return fds[0].revents || s->renew_ms <= clock_ms();
}

static void *survey_thread(void *unused)
{
	static struct survey s;

	for (;;) {
		if (!await_change(&s))
			continue;
		pthread_mutex_lock(&lock);
		is_busy = true;
		pthread_mutex_unlock(&lock);
		FAIL_POINT("mfs/survey");
		change_queue_read(changes, take_event, &s);
		if (s.has_overflowed || s.renew_ms <= clock_ms())
			renew(&s);
		LOCK_SCOPE(&lock);
		published = s.found;
		version++;
		is_busy = false;
	}
	return NULL;
}

static int start_survey(void)
{
	wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	mountinfo = openat(server.proc, "mountinfo", O_RDONLY | O_CLOEXEC);
	changes = change_queue_new(0);
	return wake < 0 || mountinfo < 0 || !changes ? -errno
						     : thread_start(survey_thread, NULL, 0);
}

void survey_enable(bool on)
{
	int r;

	if (atomic_exchange(&is_enabled, on) == on)
		return;
	r = wake < 0 ? start_survey() : eventfd_write(wake, 1);
	if (r < 0)
		log_warn("Cannot watch the system trees, so jobs will read them more slowly: %s",
			 strerror(-r));
}

void survey_describe(struct survey_message *ret)
{
	Mosix__TreeSurvey *m = &ret->m;

	LOCK_SCOPE(&lock);
	mosix__tree_survey__init(m);
	ret->version = version;
	m->has_trees = m->has_is_behind = true;
	m->trees = published.filled & ~published.unsealed;
	m->is_behind = is_busy || fd_poll(change_queue_fd(changes), POLLIN, 0);
	m->n_writers = published.writer_count;
	m->writers = ret->list;
	for (size_t i = 0; i < m->n_writers; i++) {
		Mosix__TreeWriter *row = ret->list[i] = &ret->rows[i];

		mosix__tree_writer__init(row);
		row->has_trees = row->has_id = row->has_is_group = true;
		row->trees = published.writers[i].trees;
		row->id = published.writers[i].id;
		row->is_group = published.writers[i].is_group;
	}
}
