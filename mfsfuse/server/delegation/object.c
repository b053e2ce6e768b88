/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the tables of delegated directories and files (objects) and of the sessions' holds on them.
 * See object.h. Also decides which file systems can be delegated, pauses grants after a recent
 * change, and expires holds.
 */
#include "mfsfuse/server/delegation/object.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "mfsfuse/server/base/closer.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/polling.h"

/* A tenth longer than on the client, which counts from its request or its release of the file. */
#define STAT_MS (TEST_NUMBER("mfs/stat-seconds", MFS_STAT_SECONDS) * 1100u)
#define EXPIRED_AT_ONCE 256

struct deleg deleg = {
	.lock = PTHREAD_MUTEX_INITIALIZER,
	.wake_fd = -1,
};

/* ------------------------------------------------------------------ objects */

int deleg_key(int fd, struct object_key *ret)
{
	struct mount_info mount = {0};

	if (mounts_find_fd(fd, &mount) == 0 && mount.is_polled)
		return object_key_on_device(mount.device, fd, ret);
	return mount.remote ? -EOPNOTSUPP : object_key(fd, ret);
}

struct object *object_find(const struct object_key *key)
{
	struct object *o = NULL;

	HASH_FIND(hh, deleg.objects, key, sizeof(*key), o);
	return o;
}

bool object_is_used(const struct object *o)
{
	const struct hold *h;

	DL_FOREACH (o->holds, h) {
		if (h->state != HOLD_FENCED)
			return true;
	}
	return false;
}

/*
 * Returns for how long a change prevents grants. A recent change is likely to be followed by more,
 * and local processes do not wait for the recalls that they cause.
 */
static int grant_pause_seconds(void)
{
	return (int)TEST_NUMBER("mfs/restless-seconds", 10);
}

/* Coarse timestamps cannot show a second change that follows soon, so they need a longer wait. */
static int calm_seconds(void)
{
	return server.fine_times ? MIN(grant_pause_seconds(), 2) : grant_pause_seconds();
}

bool is_recent_change(int64_t ctime)
{
	return llabs((int64_t)time(NULL) - ctime) < calm_seconds();
}

static uint64_t grant_pause_ms(void)
{
	return (uint64_t)grant_pause_seconds() * 1000u;
}

void object_pause_grants(struct object *o)
{
	o->no_grants_until = (uint64_t)clock_ms() + grant_pause_ms();
}

bool object_is_paused(const struct object *o)
{
	return (uint64_t)clock_ms() < o->no_grants_until;
}

/*
 * Rotates the sets of recently changed names: drops the older one once the newer one has been
 * filled for grant_pause_seconds().
 */
static void rotate_recent(struct object *o)
{
	const uint64_t now = (uint64_t)clock_ms();

	if (now < o->recent_since + grant_pause_ms())
		return;
	nameset_clear(&o->recent[1]);
	o->recent[1] = o->recent[0];
	o->recent[0] = (struct nameset){.slots = NULL};
	if (now >= o->recent_since + 2 * grant_pause_ms())
		nameset_clear(&o->recent[1]);
	o->recent_since = now;
}

bool object_has_recent(struct object *o, const char *name)
{
	rotate_recent(o);
	return nameset_has(&o->recent[0], name) || nameset_has(&o->recent[1], name);
}

void object_add_recent(struct object *o, const char *name)
{
	rotate_recent(o);
	nameset_add(&o->recent[0], name);
}

static struct object *object_new(const struct object_key *key, const struct mfs_fh *fh, bool dir)
{
	struct object *o = malloc(sizeof(*o));

	if (!o)
		return NULL;
	*o = (struct object){.key = *key, .dir = dir, .fd = -1, .fh = *fh};
	HASH_ADD(hh, deleg.objects, key, sizeof(o->key), o);
	if (o->hh.tbl)
		return o;
	free(o);
	return NULL;
}

bool object_keep_file(struct object *o, int *fd)
{
	if (o->fd >= 0 || *fd < 0)
		return o->fd >= 0;
	o->fd = *fd;
	HASH_ADD(by_fd, deleg.by_fd, fd, sizeof(o->fd), o);
	if (!o->by_fd.tbl) {
		o->fd = -1;
		return false;
	}
	*fd = -1;
	deleg.files++;
	return true;
}

/*
 * True if a hold covers the file's contents. A fenced client needs no lease, but may still ask for
 * the file that it had open.
 */
static bool object_has_contents(const struct object *o, bool fenced_too)
{
	const struct hold *h;

	DL_FOREACH (o->holds, h) {
		if ((h->contents || (h->while_open && !h->writes)) &&
		    (fenced_too || h->state != HOLD_FENCED))
			return true;
	}
	return false;
}

void object_release_unused(struct object *o)
{
	/*
	 * A directory keeps its mark, so that its next holder need not wait out a pause of grants.
	 */
	if (o->dir && o->marked)
		return;
	if (o->leased && !object_has_contents(o, false))
		lease_drop(o);
	if (o->marked && !object_is_used(o))
		local_changes_unwatch(o);
	if (o->fd >= 0 && !object_has_contents(o, true)) {
		HASH_DELETE(by_fd, deleg.by_fd, o);
		close_later(steal_fd(&o->fd));
		deleg.files--;
	}
	if (o->holds)
		return;
	assert(!o->leased && !o->marked && o->fd < 0);
	polling_forget(o);
	HASH_DEL(deleg.objects, o);
	nameset_clear(&o->recent[0]);
	nameset_clear(&o->recent[1]);
	free(o);
}

/* ------------------------------------------------------------------ holds */

struct hold *hold_find(struct session *s, const struct mfs_fh *fh)
{
	struct hold *h = NULL;

	HASH_FIND(hh, s->holds, fh, sizeof(*fh), h);
	if (!h)
		HASH_FIND(hh, s->file_holds, fh, sizeof(*fh), h);
	return h;
}

static struct hold **hold_table(const struct hold *h)
{
	return h->o->dir ? &h->s->holds : &h->s->file_holds;
}

struct hold *hold_new(struct session *s, const struct mfs_fh *fh, const struct object_key *key,
		      uint32_t device, bool dir)
{
	struct object *o = object_find(key);
	struct hold *h, **table;

	if (o && o->device != device)
		return NULL;
	if (!o)
		o = object_new(key, fh, dir);
	if (!o)
		return NULL;
	o->device = device;
	h = malloc(sizeof(*h));
	if (h) {
		*h = (struct hold){.o = o, .s = s, .fh = *fh};
		table = hold_table(h);
		HASH_ADD(hh, *table, fh, sizeof(h->fh), h);
	}
	if (h && h->hh.tbl) {
		DL_APPEND(o->holds, h);
		return h;
	}
	free(h);
	object_release_unused(o);
	return NULL;
}

static void hold_end_stat(struct hold *h)
{
	if (h->stat_until)
		DL_DELETE2(deleg.expiring, h, until_prev, until_next);
	h->stat_until = 0;
}

void hold_end_writes(struct hold *h)
{
	if (!h->writes)
		return;
	h->writes = false;
	DL_DELETE2(deleg.writing, h, write_prev, write_next);
	pthread_cond_broadcast(&deleg.cond);
}

void hold_free(struct hold *h)
{
	struct hold **table = hold_table(h);
	struct object *o = h->o;

	for (struct recall *r = h->s->recalls; r && h->pending_recalls; r = r->s_next) {
		if (r->h == h) {
			r->h = NULL;
			h->pending_recalls--;
		}
	}
	assert(!h->pending_recalls);
	hold_end_stat(h);
	hold_end_writes(h);
	mirror_end(h);
	program_use_free(h->program, o->fd);
	HASH_DEL(*table, h);
	DL_DELETE(o->holds, h);
	nameset_clear(&h->names);
	free(h);
	object_release_unused(o);
}

void hold_release_unused(struct hold *h)
{
	if (h->state == HOLD_LIVE && !h->contents && !h->stat_until && !h->while_open &&
	    !h->mirror_until)
		hold_free(h);
	else
		object_release_unused(h->o);
}

void hold_renew(struct hold *h)
{
	struct hold *earlier;

	hold_end_stat(h);
	h->stat_until = (uint64_t)clock_ms() + STAT_MS;
	earlier = deleg.expiring ? deleg.expiring->until_prev : NULL;
	/* This hold expires last, unless a test has shortened the time. */
	while (earlier && earlier->stat_until > h->stat_until)
		earlier = earlier == deleg.expiring ? NULL : earlier->until_prev;
	DL_APPEND_ELEM2(deleg.expiring, earlier, h, until_prev, until_next);
}

bool holds_expire(uint64_t now)
{
	for (int i = 0; i < EXPIRED_AT_ONCE; i++) {
		struct hold *h = deleg.expiring;

		if (!h || h->stat_until > now)
			return false;
		hold_end_stat(h);
		hold_release_unused(h);
	}
	return true;
}

bool grant_begin(const struct request *rq, struct reply *rp)
{
	credentials_raise();
	pthread_mutex_lock(&deleg.lock);
	if (!rq->s->delegating || deleg.is_suspended) {
		pthread_mutex_unlock(&deleg.lock);
		return false;
	}
	/* A reply carries the age of its first grant, which is the oldest. */
	if (!rp->h.c)
		rp->h.c = deleg.age;
	return true;
}
