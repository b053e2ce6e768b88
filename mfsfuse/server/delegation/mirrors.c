/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Grants, renews and ends mirrors, and holds local writers at their files; see mirrors.h. */
#include "mfsfuse/server/delegation/mirrors.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/fanotify.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/gate.h"
#include "mfsfuse/server/mounts.h"
#include "mfsfuse/server/signals.h"

/* A tenth longer than on the client, which counts from its request. */
#define MIRROR_MS (TEST_NUMBER("mfs/mirror-ms", MFS_MIRROR_MS) * 11 / 10)

/* Both are protected by deleg.lock. */
static struct hold *mirrors; /* the first to expire comes first */
static bool has_waiters;

/* ------------------------------------------------------------------ local processes */

/* Asks the watch thread for the recall, as in write_behind.c. Returns false if there is no mirror.
 */
static bool request_recall(const struct object_key *key)
{
	const struct object *o = object_find(key);
	struct hold *h = o ? o->holds : NULL;

	while (h && !h->mirror_until)
		h = h->next;
	if (h && h->state == HOLD_LIVE) {
		h->has_local_waiter = has_waiters = true;
		kill(getpid(), WRITE_GRANT_SIGNAL);
	}
	return h;
}

static bool may_be_writer(const struct gate_event *event)
{
	return !lease_rules_out_writer(event->fd);
}

static bool await_recall(const struct gate_event *event)
{
	struct object_key key;

	if (object_key(event->fd, &key) < 0)
		return true;
	LOCK_SCOPE(&deleg.lock);
	while (request_recall(&key))
		pthread_cond_wait(&deleg.cond, &deleg.lock);
	return true;
}

static struct gate gate = {
	.needs_decision = may_be_writer,
	.decide = await_recall,
	.waits_for_leases = true, /* for the brief lease of lease_is_alone() */
	.fan = -1,
};

void mirrors_start(void)
{
	gate_start(&gate);
}

static bool mark_gate(int fd, unsigned int how)
{
	return fanotify_mark(gate.fan, how, FAN_OPEN_PERM, AT_FDCWD, fd_path(fd).s) == 0;
}

/* ------------------------------------------------------------------ grants */

bool mirror_prepare(const struct request *rq, const struct mfs_fh *fh, int fd)
{
	return request_has_feature(rq, MFS_FEATURE_MIRROR) && !(rq->h.flags & MFS_FLAG_RECORD) &&
	       fh->kind == MFS_FH_HANDLE && mark_gate(fd, FAN_MARK_ADD);
}

static void grant_period(struct hold *h, struct reply *rp)
{
	if (h->mirror_until)
		DL_DELETE2(mirrors, h, mirror_prev, mirror_next);
	h->mirror_until = (uint64_t)clock_ms() + MIRROR_MS;
	DL_APPEND2(mirrors, h, mirror_prev, mirror_next);
	rp->h.b |= MFS_GRANT_MIRROR;
}

void mirror_begin(struct hold *h, int fd, struct reply *rp)
{
	if (h && local_changes_watch(h->o, fd))
		grant_period(h, rp);
	else
		(void)mark_gate(fd, FAN_MARK_REMOVE);
}

bool mirror_renew(const struct request *rq, struct reply *rp)
{
	struct hold *h;

	if (!(rq->h.flags & MFS_FLAG_MIRRORED) || !grant_begin(rq, rp))
		return false;
	h = hold_find(rq->s, &rq->h.node);
	if (h && h->mirror_until && h->state == HOLD_LIVE)
		grant_period(h, rp);
	pthread_mutex_unlock(&deleg.lock);
	return rp->h.b & MFS_GRANT_MIRROR;
}

void mirror_end(struct hold *h)
{
	_cleanup_fd_ int fd = -1;

	if (!h->mirror_until)
		return;
	DL_DELETE2(mirrors, h, mirror_prev, mirror_next);
	h->mirror_until = 0;
	fd = mounts_open_detached(&h->fh, O_PATH);
	if (fd >= 0)
		(void)mark_gate(fd, FAN_MARK_REMOVE);
	pthread_cond_broadcast(&deleg.cond);
}

bool mirror_is_only_grant(const struct hold *h)
{
	return h->mirror_until && h->state == HOLD_LIVE && !h->contents && !h->stat_until &&
	       (!h->while_open || h->writes);
}

void mirrors_recall(bool all)
{
	for (struct hold *h = all || has_waiters ? mirrors : NULL; h; h = h->mirror_next)
		if (all || h->has_local_waiter)
			recall_all(h, NULL);
	has_waiters = false;
	while (mirrors && mirrors->mirror_until <= (uint64_t)clock_ms()) {
		struct hold *h = mirrors;

		mirror_end(h);
		hold_release_unused(h);
	}
}
