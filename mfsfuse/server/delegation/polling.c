/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a queue of objects for each polled file system, and checks them in turn; see polling.h. */
#include "mfsfuse/server/delegation/polling.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/rights/file_user.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/session/pins.h"
#include "mfsfuse/wire/start_thread.h"

#define PERIOD_MS TEST_NUMBER("mfs/poll-ms", 3000)
#define CHECKS_PER_TICK 512u
#define ROUND_THREADS 8u
/* Marks end only with their group, because removing one would touch its file. */
#define MARKS_MAX 200000u

/* Each object on NFS delays each start of a job, even if no job uses it any more. */
#define SHARED_OBJECTS_MAX 4096u
#define SHARED_ROUNDS_MAX 100u
#define SHARED_LIFE_MS 600000

/* deleg.lock protects everything in this file. */

struct polled_fs {
	uint32_t device;
	bool is_shared; /* as in struct mount_info */
	struct change_group *group;
	unsigned int objects, marks;
	unsigned int checkers, markers; /* threads that use it without the lock */
	unsigned int allowance;         /* checks outside of rounds until the next tick */
	struct polled *queue;           /* by the start of the last check */
	struct polled_fs *next;
};

struct polled {
	struct object *o;
	struct polled_fs *fs;
	struct polled_version version;
	uid_t uid; /* NFS may refuse root */
	gid_t gid;
	int64_t granted_ms, checked_ms;
	unsigned int rounds; /* checks in rounds since it was granted */
	uint64_t begun_round, confirmed_round;
	struct polled *prev, *next;
};

static struct polled_fs *file_systems;
static uint64_t last_round;

/* ------------------------------------------------------------------ versions */

static bool read_version(int fd, int flags, struct polled_version *ret)
{
	struct statx x;

	if (statx(fd, "", AT_EMPTY_PATH | flags, STATX_BASIC_STATS, &x) < 0)
		return false;
	*ret = (struct polled_version){
		.device = file_dev(&x),
		.inode = x.stx_ino,
		.size = x.stx_size,
		.mtime = x.stx_mtime.tv_sec,
		.ctime = x.stx_ctime.tv_sec,
		.mtime_ns = x.stx_mtime.tv_nsec,
		.ctime_ns = x.stx_ctime.tv_nsec,
		.mode = x.stx_mode,
		.links = x.stx_nlink,
	};
	return true;
}

/* On NFS, a second change soon after the first may leave the same times. */
bool polling_admit(int fd, const struct mount_info *mount, struct polled_version *ret)
{
	return read_version(fd, 0, ret) && !(mount->is_shared && is_recent_change(ret->ctime)) &&
	       !(mount->splits_links && !S_ISDIR(ret->mode) && ret->links > 1);
}

/* ------------------------------------------------------------------ objects */

/* Returns a live hold other than @except, or NULL. */
static struct hold *find_live_hold(const struct object *o, const struct hold *except)
{
	struct hold *h = o->holds;

	while (h && (h == except || h->state != HOLD_LIVE))
		h = h->next;
	return h;
}

static struct polled_fs *fs_get(const struct mount_info *mount)
{
	struct polled_fs *fs;

	LL_SEARCH_SCALAR(file_systems, fs, device, mount->device);
	if (fs) /* it may be an earlier one with that device number */
		return fs->is_shared == mount->is_shared ? fs : NULL;
	fs = malloc(sizeof(*fs));
	if (!fs)
		return NULL;
	*fs = (struct polled_fs){
		.device = mount->device,
		.is_shared = mount->is_shared,
		.group = change_queue_add_device(deleg.changes, mount->device),
	};
	if (!fs->group) {
		free(fs);
		return NULL;
	}
	LL_PREPEND(file_systems, fs);
	return fs;
}

static void enqueue(struct polled *p)
{
	p->checked_ms = clock_ms();
	p->begun_round = last_round;
	DL_APPEND(p->fs->queue, p);
}

static bool add_object(struct polled_fs *fs, struct object *o, const struct polled_version *version)
{
	if (fs->is_shared && fs->objects >= SHARED_OBJECTS_MAX)
		return false;
	o->polled = malloc(sizeof(*o->polled));
	if (!o->polled)
		return false;
	*o->polled = (struct polled){
		.o = o,
		.fs = fs,
		.version = *version,
		.uid = file_user_uid(),
		.gid = file_user_gid(),
		.granted_ms = clock_ms(),
		.confirmed_round = last_round,
	};
	enqueue(o->polled);
	fs->objects++;
	fs->marks++;
	if (o->dir && is_recent_change(version->ctime))
		object_pause_grants(o);
	return true;
}

void polling_forget(struct object *o)
{
	struct polled *p = steal_ptr(o->polled);

	if (!p)
		return;
	DL_DELETE(p->fs->queue, p);
	p->fs->objects--;
	free(p);
}

/* Two files can have the same key: it is a hash, and the layers of an overlay may share handles. */
static bool is_other_file(const struct polled *p, const struct polled_version *version)
{
	return p && (p->version.device != version->device || p->version.inode != version->inode);
}

bool polling_watch(struct hold *h, int fd, const struct mount_info *mount,
		   const struct polled_version *version)
{
	struct polled_fs *fs = fs_get(mount);
	struct object *o = h->o;
	bool is_marked;

	if (!fs || fs->marks >= MARKS_MAX || is_other_file(o->polled, version))
		return false;
	if (!find_live_hold(o, h))
		polling_forget(o);
	if (!o->polled && !add_object(fs, o, version))
		return false;
	fs->markers++;
	pthread_mutex_unlock(&deleg.lock);
	is_marked =
		change_group_watch(fs->group, local_changes_mask(S_ISDIR(version->mode)), fd) == 0;
	pthread_mutex_lock(&deleg.lock);
	fs->markers--;
	return is_marked;
}

/*
 * Recalls an object that may be unchanged. Without a lease the clients can keep their pages, which
 * they validate at the next open.
 */
static void retire(struct object *o)
{
	for (struct hold *h = o->holds; h && o->fd < 0; h = h->next)
		if (h->state == HOLD_LIVE)
			h->contents = false;
	object_recall(o, NULL);
}

/* ------------------------------------------------------------------ checks */

/* A checker copies these fields, so that it can read the version without the lock. */
struct check {
	struct object_key key;
	struct mfs_fh fh;
	struct pin_copy pin;
	uid_t uid;
	gid_t gid;
	uint64_t round; /* 0: the attributes that this node's kernel has cached will do */
};

/* Returns false if nobody holds the object any more. Recalls the holds whose pins are gone. */
static bool check_prepare(const struct polled *p, struct check *c)
{
	struct hold *h;

	while ((h = find_live_hold(p->o, NULL))) {
		c->fh = h->fh;
		if (h->fh.kind != MFS_FH_PIN || pin_copy(h->s, &h->fh, &c->pin) == 0)
			return true;
		recall_all(h, NULL);
	}
	return false;
}

static bool check_run(struct check *c, struct polled_version *ret)
{
	_cleanup_fd_ int fd = -1;

	FAIL_POINT("mfs/poll");
	/* With the wrong identity the check can only fail. */
	(void)credentials_become(c->uid, c->gid);
	credentials_raise();
	if (c->fh.kind == MFS_FH_PIN)
		fd = pin_copy_open(&c->pin);
	else if (c->fh.kind == MFS_FH_HANDLE)
		fd = mounts_open_detached(&c->fh, O_PATH);
	else
		fd = reopen_fd(server.root, O_PATH);
	return fd >= 0 && read_version(fd, c->round ? AT_STATX_FORCE_SYNC : 0, ret);
}

static bool needs_recall(const struct polled *p, const struct polled_version *now)
{
	/* Events explain the changes of a busy local directory, so its recall can wait. */
	if (p->o->dir && !p->fs->is_shared && is_recent_change(now->ctime))
		return false;
	return memcmp(&p->version, now, sizeof(*now)) != 0;
}

static bool has_expired(const struct polled *p)
{
	return p->fs->is_shared &&
	       (p->rounds > SHARED_ROUNDS_MAX || clock_ms() - p->granted_ms > SHARED_LIFE_MS);
}

static bool is_in_round(const struct polled_fs *fs)
{
	return fs->queue && fs->is_shared && fs->queue->begun_round < last_round;
}

static bool has_due_check(const struct polled_fs *fs)
{
	return is_in_round(fs) ||
	       (fs->queue && fs->allowance && clock_ms() - fs->queue->checked_ms >= PERIOD_MS);
}

static void check_first(struct polled_fs *fs)
{
	struct polled *p = fs->queue;
	struct check c = {.key = p->o->key, .uid = p->uid, .gid = p->gid};
	struct polled_version now;
	struct object *o;
	bool is_read;

	if (is_in_round(fs)) {
		c.round = last_round;
		p->rounds++;
	} else {
		fs->allowance--;
	}
	DL_DELETE(fs->queue, p);
	enqueue(p);
	if (has_expired(p))
		retire(p->o);
	if (!check_prepare(p, &c))
		return;
	pthread_mutex_unlock(&deleg.lock);
	is_read = check_run(&c, &now);
	pthread_mutex_lock(&deleg.lock);
	o = object_find(&c.key);
	if (!o || !o->polled)
		return;
	if (is_read && !needs_recall(o->polled, &now))
		o->polled->confirmed_round = MAX(o->polled->confirmed_round, c.round);
	else
		object_recall(o, NULL);
}

static void *checker_thread(void *arg)
{
	const int r = credentials_thread_init();
	struct polled_fs *fs = arg;

	LOCK_SCOPE(&deleg.lock);
	while (r == 0 && has_due_check(fs)) {
		const uint64_t round = fs->queue->begun_round;

		check_first(fs);
		if (!fs->queue || fs->queue->begun_round > round)
			deleg_barrier_wake();
	}
	fs->checkers--;
	return NULL;
}

static void start_checkers(struct polled_fs *fs, unsigned int count)
{
	while (has_due_check(fs) && fs->checkers < count &&
	       thread_start(checker_thread, fs, 0) == 0)
		fs->checkers++;
}

void polling_tick(void)
{
	struct polled_fs *fs, *next;

	LL_FOREACH_SAFE (file_systems, fs, next) {
		for (struct polled *p = fs->queue; p && fs->marks >= MARKS_MAX; p = p->next)
			retire(p->o);
		fs->allowance = CHECKS_PER_TICK;
		start_checkers(fs, 1);
		if (fs->queue || fs->checkers || fs->markers)
			continue;
		LL_DELETE(file_systems, fs);
		change_queue_remove_group(deleg.changes, fs->group);
		free(fs);
	}
	deleg_barrier_wake(); /* a round may be overdue */
}

/* ------------------------------------------------------------------ rounds */

uint64_t polling_begin_round(void)
{
	uint64_t round = 0;

	last_round++;
	for (struct polled_fs *fs = file_systems; fs; fs = fs->next) {
		if (!is_in_round(fs))
			continue;
		round = last_round;
		start_checkers(fs, MIN(fs->objects, ROUND_THREADS));
	}
	return round;
}

bool polling_end_round(uint64_t round, bool is_overdue)
{
	for (const struct polled_fs *fs = file_systems; fs; fs = fs->next) {
		for (const struct polled *p = fs->queue; p && fs->is_shared; p = p->next) {
			if (p->confirmed_round >= round || !find_live_hold(p->o, NULL))
				continue;
			if (!is_overdue)
				return false;
			retire(p->o);
		}
	}
	return true;
}
