/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows each call from its table entry to its end, and shows it to the caches on the way; see
 * sending.h.
 */
#include "mfsfuse/client/dispatch/sending.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/user_shares.h"
#include "mfsfuse/client/base/watchdog_sleep.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/dispatch/recover_inodes.h"
#include "mfsfuse/client/inodes/unsynced.h"
#include "mfsfuse/client/transport/outbox.h"
#include "mfsfuse/client/write_back/queue.h"

void call_refuse(struct call *c, int err)
{
	if (c->req)
		fuse_reply_err(c->req, err);
	call_free(c);
}

void call_free(struct call *c)
{
	for (; c->write_units; c->write_units--)
		share_remove(SHARE_OF_WRITES, c->h.uid);
	file_unpinp(&c->pinned);
	inode_put(c->inode);
	inode_put(c->inode2);
	free(c->name);
	free(c->frame.bytes);
	free(c);
}

/* ------------------------------------------------------------------ sending */

/* libfuse may call this at once, before the call is sent. The watchdog does the rest. */
static void on_interrupt(fuse_req_t req, void *data)
{
	const uint64_t xid = (uint64_t)(uintptr_t)data;

	for (struct peer *p = peer_next(NULL); p; p = peer_next(p)) {
		struct call *c;

		LOCK_SCOPE(&p->lock);
		c = call_find(p, xid);
		if (c)
			c->interrupted = true;
	}
	watchdog_kick();
}

static bool table_add(struct peer *p, struct call *c)
{
	LOCK_SCOPE(&p->lock);
	HASH_ADD(hh, p->calls, h.xid, sizeof(c->h.xid), c);
	c->in_calls = c->hh.tbl != NULL;
	return c->in_calls;
}

static bool is_about_flock(const struct call *c)
{
	return c->h.op == MFS_OP_FLOCK ||
	       (c->h.op == MFS_OP_OFFER_LOCKS && c->h.b == MFS_HOLDER_FILE);
}

/* Returns true if both calls concern one owner's record locks, or one open file's flock. */
static bool are_same_locks(const struct call *a, const struct call *b)
{
	const bool is_flock = is_about_flock(a);

	if (!a->changes_locks || !b->changes_locks || is_flock != is_about_flock(b))
		return false;
	return is_flock ? a->h.file == b->h.file : a->inode == b->inode && a->h.a == b->h.a;
}

/*
 * Returns true if @c must wait for abandoned calls about the same locks to end or be undone,
 * because the server carries out concurrent requests in any order. Needs the peer's lock.
 */
static bool lock_must_wait(const struct peer *p, const struct call *c)
{
	const struct call *other;
	bool older = true;

	if (!c->changes_locks || c->is_undo)
		return false;
	for (other = p->calls; other; other = other->hh.next) {
		if (other == c)
			older = false;
		else if (!other->req && (older || !other->awaits_turn) && are_same_locks(other, c))
			return true;
	}
	return false;
}

/* Needs the peer's lock. */
static void send_in_turn(struct peer *p, struct call *c)
{
	c->awaits_turn = lock_must_wait(p, c);
	if (!c->awaits_turn)
		peer_send(p, &c->frame);
	else if (!p->stream)
		peer_want(p);
}

/*
 * Adds the call to the table and sends it. From here on only call_finish() ends it. Returns the
 * kernel's request if the call has entered the write-back queue.
 */
static fuse_req_t submit_call(struct call *c, bool may_enter)
{
	/* A process outside the job may have opened the file, so we go by the caller. */
	const uint64_t writer = may_enter ? caller_job(c->pid) : 0;
	struct peer *p = c->peer;
	fuse_req_t early = NULL;

	mfs_hdr_pack(&c->h, c->frame.bytes);
	c->busy = true;
	if (!table_add(p, c)) {
		call_finish(c, ENOMEM, NULL, NULL, 0);
		return NULL;
	}
	/*
	 * The call is in the table, so an interrupt finds it. It is busy, so it cannot end before
	 * the interrupt handler is registered.
	 */
	if (c->req)
		fuse_req_interrupt_func(c->req, on_interrupt, (void *)(uintptr_t)c->h.xid);
	LOCK_SCOPE(&p->lock);
	c->busy = false;
	if (c->interrupted)
		watchdog_kick();
	if (may_enter && queue_try_enter(c))
		early = steal_ptr(c->req);
	if (early)
		closes_begin_write(c->rec->id, writer, c);
	if (early && queue_make_joinable(c))
		peer_send_later(p, &c->frame);
	else if (!c->parked)
		send_in_turn(p, c);
	else if (!p->stream)
		peer_want(p);
	return early;
}

static fuse_req_t begin_call(struct call *c, bool may_enter, call_fn *done)
{
	fuse_req_t joined;

	c->done = done;
	if (c->out.failed) {
		done(c, &(struct result){.err = EINVAL});
		call_free(c);
		return NULL;
	}
	c->h.len = (uint32_t)c->out.len;
	c->frame.len = MFS_HDR_SIZE + c->out.len;
	c->start = (uint64_t)clock_ms();
	deleg_call_begins(c);
	cached_file_call_begins(c);
	if (!may_enter || !queue_try_join(c))
		return submit_call(c, may_enter);
	joined = c->req;
	call_free(c);
	FAIL_POINT("mfs/joined");
	return joined;
}

void call_send(struct call *c, call_fn *done)
{
	(void)begin_call(c, false, done);
}

fuse_req_t call_send_early(struct call *c, call_fn *done)
{
	fuse_req_t req = begin_call(c, true, done);

	if (req)
		FAIL_POINT("mfs/behind");
	return req;
}

uint64_t call_park(struct call *c, call_fn *done)
{
	const uint64_t xid = c->h.xid;

	c->parked = true;
	call_send(c, done);
	return xid;
}

uint64_t call_park_again(struct call *c)
{
	const uint64_t xid = xid_next();

	pthread_mutex_lock(&c->peer->lock);
	call_remove(c);
	pthread_mutex_unlock(&c->peer->lock);
	c->stale_retried = true;
	c->parked = true;
	c->frame.sent = 0;
	/* A resent call stays marked as resent: the previous server may have carried it out. */
	c->frame.was_sent = c->h.flags & MFS_FLAG_RESENT;
	c->h.xid = xid;
	(void)submit_call(c, false);
	return xid;
}

/* A call that was held back has waited for another one's round trip. Needs the peer's lock. */
static void count_wait(const struct call *c)
{
	c->peer->counts.requests += c->req != NULL;
}

void call_unpark(struct peer *p, uint64_t xid, int err)
{
	struct call *c;

	pthread_mutex_lock(&p->lock);
	c = call_find(p, xid);
	if (c && c->parked) {
		c->parked = false;
		count_wait(c);
		if (err)
			call_remove(c);
		else
			send_in_turn(p, c);
	} else {
		err = 0;
	}
	pthread_mutex_unlock(&p->lock);
	if (err)
		call_finish(c, err, NULL, NULL, 0);
}

/* ------------------------------------------------------------------ ending */

/* Sends the calls whose turn has come. Needs the peer's lock. */
static void calls_send_waiting(struct peer *p)
{
	struct call *c, *next;

	HASH_ITER (hh, p->calls, c, next) {
		if (!c->awaits_turn)
			continue;
		send_in_turn(p, c);
		if (!c->awaits_turn)
			count_wait(c);
	}
}

static void end_entry(struct call *c, const struct result *r)
{
	queue_judge(c, r);
	closes_end_write(c->rec->id);
	pthread_mutex_lock(&c->peer->lock);
	queue_leave(c);
	pthread_mutex_unlock(&c->peer->lock);
	if (c->parked_xid)
		call_unpark(c->peer, c->parked_xid, EALREADY);
}

static void retire_call(struct call *c)
{
	struct peer *p = c->peer;

	if (c->changes_locks) {
		pthread_mutex_lock(&p->lock);
		call_remove(c);
		calls_send_waiting(p);
		pthread_mutex_unlock(&p->lock);
	}
	call_free(c);
}

void call_finish(struct call *c, int err, const struct mfs_hdr *h, const uint8_t *body, size_t len)
{
	struct result r = {.err = err, .h = h, .in = {.data = body, .len = len}};

	if (err == ESTALE && recover_take(c))
		return;
	if (err == ESTALE && c->inode)
		name_cache_doubt(c->inode);
	if (h && c->req)
		usage_count_request(c->pid, c->peer);
	deleg_call_ends(c);
	cached_file_call_ends(c, &r);
	if (!err)
		unsynced_note(c);
	c->done(c, &r);
	if (c->rec)
		end_entry(c, &r);
	retire_call(c);
}

void done_err(struct call *c, struct result *r)
{
	if (c->req)
		fuse_reply_err(c->req, r->err);
}
