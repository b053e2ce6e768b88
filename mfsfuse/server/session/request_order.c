/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements request_order.h. Each session has a list, oldest first, of its write-behind requests
 * in flight and of the requests that arrived after them.
 */
#include "mfsfuse/server/session/request_order.h"

#include <utlist.h>

#include "common/scope_lock.h"

#define SMALL_WRITE_BYTES 8192

static bool must_follow(const struct request *rq, const struct request *earlier)
{
	if (!(earlier->h.flags & MFS_FLAG_BEHIND))
		return false;
	if (rq->h.op == MFS_OP_RELEASE)
		return rq->h.file == earlier->h.file;
	return rq->h.node.kind == MFS_FH_ROOT || rq->h.node.mount == earlier->h.node.mount;
}

/* Returns the latest write that @rq has to wait for, or NULL. */
static const struct request *find_blocker(const struct request *rq)
{
	for (const struct request *other = rq; other != rq->s->ordered;) {
		other = other->prev;
		if (must_follow(rq, other))
			return other;
	}
	return NULL;
}

/* A large early write runs alone, so that the next can arrive while it runs. */
bool order_may_extend_batch(const struct request *last)
{
	return last->h.flags & MFS_FLAG_BEHIND && last->h.op == MFS_OP_WRITE &&
	       last->h.len <= SMALL_WRITE_BYTES;
}

bool order_joins_batch(const struct request *last, const struct request *next)
{
	return next->h.node.mount == last->h.node.mount &&
	       (order_may_extend_batch(next) || next->h.op == MFS_OP_GETATTR);
}

void order_enter(struct request *rq)
{
	struct session *s = rq->s;

	if (rq->h.op == MFS_OP_PING || rq->h.op == MFS_OP_CANCEL)
		return;
	LOCK_SCOPE(&s->lock);
	rq->is_ordered = s->ordered || rq->h.flags & MFS_FLAG_BEHIND;
	if (rq->is_ordered) {
		pthread_cond_init(&rq->turn, NULL);
		DL_APPEND(s->ordered, rq);
	}
}

/* The caller holds the session's lock. */
static void order_remove(struct request *rq)
{
	for (struct request *later = rq->next; later; later = later->next) {
		if (later->waits_for == rq)
			pthread_cond_signal(&later->turn);
	}
	DL_DELETE(rq->s->ordered, rq);
	pthread_cond_destroy(&rq->turn);
	rq->is_ordered = false;
}

void order_wait(struct request *rq)
{
	if (!rq->is_ordered)
		return;
	LOCK_SCOPE(&rq->s->lock);
	while ((rq->waits_for = find_blocker(rq)))
		pthread_cond_wait(&rq->turn, &rq->s->lock);
	if (!(rq->h.flags & MFS_FLAG_BEHIND))
		order_remove(rq);
}

void order_leave(struct request *rq)
{
	if (!rq->is_ordered)
		return;
	LOCK_SCOPE(&rq->s->lock);
	order_remove(rq);
}
