/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Grants and recalls write delegations (write_behind.h). A gate blocks local processes that open
 * the file. A write lease would do that too, but it fails opens with O_NONBLOCK, which grep and tar
 * use.
 */
#include "mfsfuse/server/delegation/write_behind.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/delegation/disk_room.h"
#include "mfsfuse/server/delegation/mirrors.h"

/* An idle grant is recalled, so that a client that fails later blocks no reader. */
#define IDLE_MS TEST_NUMBER("mfs/writes-idle-ms", 1000)
#define RETRY_GRANT_MS 1000u /* before retrying a refused grant */

/* Returns the hold with the file's write grant or mirror, or NULL. The caller holds deleg.lock. */
static struct hold *find_gated_hold(const struct object_key *key)
{
	const struct object *o = object_find(key);
	struct hold *h = o ? o->holds : NULL;

	while (h && !h->writes && !h->mirror_until)
		h = h->next;
	return h;
}

/* ------------------------------------------------------------------ local processes */

/*
 * Asks the watch thread to recall that hold, because a gate's threads lack the server's
 * descriptors. Returns false if there is no such grant. The caller holds deleg.lock.
 */
static bool request_write_recall(const struct object_key *key)
{
	struct hold *h = find_gated_hold(key);

	if (h && !h->has_local_waiter) {
		h->has_local_waiter = deleg.has_local_waiters = true;
		kill(getpid(), WRITE_GRANT_SIGNAL);
	}
	return h;
}

void behind_recall(void)
{
	struct hold *h;

	DL_FOREACH2(deleg.writing, h, write_next)
	{
		if (h->has_local_waiter || (uint64_t)clock_ms() > h->writes_renewed_ms + IDLE_MS)
			recall_all(h, NULL);
	}
}

static bool behind_needs_decision(const struct gate_event *event)
{
	return true;
}

/*
 * Waits until the write grant has ended. No new grant can follow, because the kernel already counts
 * the local process as having the file open.
 */
static bool behind_decide(const struct gate_event *event)
{
	struct object_key key;

	if (object_key(event->fd, &key) < 0)
		return true;
	LOCK_SCOPE(&deleg.lock);
	while (request_write_recall(&key))
		pthread_cond_wait(&deleg.cond, &deleg.lock);
	gate_unwatch(event->gate, event->fd);
	return true;
}

static struct gate gate = {
	.needs_decision = behind_needs_decision,
	.decide = behind_decide,
	.waits_for_leases = true, /* for the brief lease of lease_is_alone() */
	.fan = -1,
};

void behind_start(void)
{
	gate_start(&gate);
}

void behind_ungate_locked(int fd)
{
	struct object_key key;

	if (object_key(fd, &key) < 0 || !find_gated_hold(&key))
		gate_unwatch(&gate, fd);
}

void behind_ungate(int fd)
{
	LOCK_SCOPE(&deleg.lock);
	behind_ungate_locked(fd);
}

/* ------------------------------------------------------------------ other clients */

static bool may_have_early_writes(void)
{
	LOCK_SCOPE(&deleg.lock);
	return deleg.writing;
}

/* Returns true if another client may change the file early, and recalls that right for @m. */
static bool check_other_writer(const struct request *rq, const struct object_key *key,
			       struct mutation *m)
{
	struct hold *h;

	LOCK_SCOPE(&deleg.lock);
	h = find_gated_hold(key);
	if (!h || h->s == rq->s || !h->writes)
		return false;
	if (m)
		recall_all(h, m);
	return true;
}

bool behind_flush_others(const struct request *rq, int fd)
{
	_cleanup_mutation_ struct mutation m = {.begun = false};
	struct object_key key;

	if (!may_have_early_writes() || object_key(fd, &key) < 0 ||
	    !check_other_writer(rq, &key, NULL))
		return false;
	(void)mutation_begin(&m, rq, false);
	(void)check_other_writer(rq, &key, &m);
	return true;
}

/* ------------------------------------------------------------------ grants */

/*
 * A grant looks at the file under deleg.lock, where a network file system must not be touched.
 * Without room, each write waits for the server, and so reports its own ENOSPC or EDQUOT.
 */
static bool can_grant_writes(const struct request *rq, int fd)
{
	struct mount_info mount;

	if (!(rq->h.flags & MFS_FLAG_WANTS_WRITES) || mounts_find_fd(fd, &mount) < 0 ||
	    mount.remote || mount.is_polled)
		return false;
	credentials_raise();
	return disk_has_room(fd);
}

/* True if nobody holds the file, or only @own with its mirror. */
static bool is_free_for_writes(const struct object_key *key, const struct hold *own)
{
	const struct object *o = object_find(key);

	return !o ||
	       (own && o->holds == own && !own->next && !own->writes && mirror_is_only_grant(own));
}

/*
 * Returns the hold with a new write grant, or NULL. The mark must come first: a process that is
 * already past the gate counts as having the file open. The caller holds deleg.lock.
 */
static struct hold *begin_writes(const struct request *rq, const struct mfs_fh *fh, int fd)
{
	struct hold *h = hold_find(rq->s, fh);
	struct mount_info mount;
	struct object_key key;

	if (mounts_find_fd(fd, &mount) < 0 || object_key(fd, &key) < 0 ||
	    !is_free_for_writes(&key, h) || !gate_watch(&gate, fd))
		return NULL;
	if (!(rq->h.flags & MFS_FLAG_OUTPUT) && !lease_is_alone(fd))
		h = NULL;
	else if (!h)
		h = hold_new(rq->s, fh, &key, mount.device, false);
	if (!h) {
		behind_ungate_locked(fd);
		return NULL;
	}
	h->while_open = rq->h.file;
	h->renew_on_release = false;
	h->writes = true;
	h->writes_renewed_ms = (uint64_t)clock_ms();
	DL_APPEND2(deleg.writing, h, write_prev, write_next);
	return h;
}

void behind_grant_new(const struct request *rq, const struct mfs_fh *fh, int fd, struct reply *rp)
{
	struct hold *h;

	if (!can_grant_writes(rq, fd) || lease_is_system_file(fd) || !grant_begin(rq, rp))
		return;
	h = begin_writes(rq, fh, fd);
	if (h) {
		rp->h.b |= MFS_GRANT_WRITES;
		mirror_begin(h, fd, rp);
	}
	pthread_mutex_unlock(&deleg.lock);
}

/*
 * Starts a write grant for a write-only file. A file that is also open for reading may have the
 * gate of local_mappings.c by now, where the lease of lease_is_alone() would fail a local open.
 */
static bool try_writes(const struct request *rq, struct served_file *f)
{
	if ((f->flags & O_ACCMODE) != O_WRONLY || f->was_offered ||
	    (uint64_t)clock_ms() < f->write_refused_ms + RETRY_GRANT_MS)
		return false;
	if (lease_is_system_file(f->fd) || !begin_writes(rq, &f->node, f->fd)) {
		f->write_refused_ms = (uint64_t)clock_ms();
		return false;
	}
	f->has_write_gate = true;
	return true;
}

void behind_grant(const struct request *rq, struct served_file *f, struct reply *rp)
{
	struct hold *h;

	if (!can_grant_writes(rq, f->fd) || !grant_begin(rq, rp))
		return;
	h = hold_find(rq->s, &f->node);
	if (h && (h->writes || !mirror_is_only_grant(h))
		    ? h->writes && h->while_open == f->id && h->state == HOLD_LIVE
		    : try_writes(rq, f))
		rp->h.b |= MFS_GRANT_WRITES;
	if (h && rp->h.b)
		h->writes_renewed_ms = (uint64_t)clock_ms();
	pthread_mutex_unlock(&deleg.lock);
}
