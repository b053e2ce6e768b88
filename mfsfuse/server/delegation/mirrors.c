/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Grants, renews and ends mirrors; see mirrors.h. */
#include "mfsfuse/server/delegation/mirrors.h"

#include <fcntl.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/delegation/write_behind.h"

/* A tenth longer than on the client, which counts from its request. */
#define MIRROR_MS (TEST_NUMBER("mfs/mirror-ms", MFS_MIRROR_MS) * 11 / 10)

static struct hold *mirrors; /* protected by deleg.lock; the first to expire comes first */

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
	if (h->fh.kind == MFS_FH_HANDLE && local_changes_watch(h->o, fd))
		grant_period(h, rp);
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
		behind_ungate_locked(fd);
	pthread_cond_broadcast(&deleg.cond);
}

bool mirror_is_only_grant(const struct hold *h)
{
	return h->mirror_until && h->state == HOLD_LIVE && !h->contents && !h->stat_until &&
	       (!h->while_open || h->writes);
}

void mirrors_recall(bool all)
{
	for (struct hold *h = all || deleg.has_local_waiters ? mirrors : NULL; h;
	     h = h->mirror_next)
		if (all || h->has_local_waiter)
			recall_all(h, NULL);
	deleg.has_local_waiters = false;
	while (mirrors && mirrors->mirror_until <= (uint64_t)clock_ms()) {
		struct hold *h = mirrors;

		mirror_end(h);
		hold_release_unused(h);
	}
}
