/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers writes early and tracks them until the server replies; see write_behind.h. Each write is
 * sent before it is answered, so the acknowledgement of a recall follows the write.
 */
#include "mfsfuse/client/dispatch/write_behind.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/inodes/write_errors.h"
#include "mfsfuse/client/rules/grants.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/transport/outbox.h"
#include "mfsfuse/client/transport/peers.h"

/* A program that pauses longer between writes gains nothing, so others see its writes at once. */
#define BURST_MS TEST_NUMBER("mfs/burst-ms", 5)
/*
 * A recall waits for the whole window, so the link must carry the window well within the recall's
 * deadline.
 */
#define QUICK_MS 200u
#define WINDOW_BYTES_MIN ((size_t)256 << 10)
#define WINDOW_BYTES_MAX ((size_t)8 << 20)
#define WINDOW_COUNT (STATE_WRITES_MAX / 2)

bool behind_is_granted(const struct file *f)
{
	return grants_allow_early_write(&f->inode->grants, f->id);
}

void behind_ask(struct call *c, int flags)
{
	if (c->peer->features & MFS_FEATURE_BEHIND && !(flags & (O_SYNC | O_DSYNC | O_DIRECT)))
		c->h.flags |= MFS_FLAG_WANTS_WRITES;
}

void behind_take(struct file *f, struct grant_reply r)
{
	LOCK_SCOPE(&f->peer->lock);
	grants_take_writes(&f->inode->grants, r, f->id);
	f->wrote_ms = (uint64_t)clock_ms();
}

/* ------------------------------------------------------------------ writes */

bool behind_has_request(struct peer *p)
{
	if (!request_is_resent())
		return false;
	LOCK_SCOPE(&p->lock);
	return call_find(p, request_number());
}

bool behind_intercept(fuse_req_t req, struct file *f, size_t size)
{
	const bool known = behind_has_request(f->peer);
	const int err = known ? 0 : write_error_take(f);

	if (known)
		fuse_reply_write(req, size);
	else if (err)
		fuse_reply_err(req, err);
	return known || err;
}

struct write_rec *behind_save(const struct call *c)
{
	struct write_rec *rec = state_take(STATE_WRITES);

	if (!rec)
		return NULL;
	memcpy(rec->frame, c->frame.bytes, c->frame.len);
	rec->inode = c->inode->id;
	atomic_signal_fence(memory_order_release);
	rec->id = xid_next();
	return rec;
}

void behind_enter_window(struct call *c, struct write_rec *rec, struct file *f)
{
	struct write_window *w = &c->peer->write_window;

	c->rec = rec;
	c->must_arrive = true;
	w->count++;
	w->bytes += c->size;
	if (f)
		f->last_early_write = c->h.xid;
}

/*
 * Takes the kernel's request from a write that is still in flight, so that it can be answered
 * early. Returns NULL if it cannot be. Needs the peer's lock.
 */
static fuse_req_t take_request(struct peer *p, uint64_t xid)
{
	struct write_window *w = &p->write_window;
	struct call *c = call_find(p, xid);
	struct write_rec *rec;

	if (!c || !c->req || c->awaits_turn || !behind_is_granted(c->file) ||
	    w->count == WINDOW_COUNT || w->bytes + c->size > MAX(w->bytes_max, WINDOW_BYTES_MIN))
		return NULL;
	rec = behind_save(c);
	if (!rec)
		return NULL;
	behind_enter_window(c, rec, c->file);
	own_changes_note_ordered(&c->inode->grants, &c->own);
	c->file->wrote_ms = (uint64_t)clock_ms();
	w->total++;
	return steal_ptr(c->req);
}

/* Sets the call's flags. Returns true if it may be answered early. */
static bool choose_flags(struct call *c, int flags)
{
	const uint64_t burst_ms = BURST_MS;
	bool burst, granted;

	pthread_mutex_lock(&c->peer->lock);
	burst = (uint64_t)clock_ms() <= c->file->wrote_ms + burst_ms;
	granted = behind_is_granted(c->file);
	pthread_mutex_unlock(&c->peer->lock);
	if (burst || granted)
		behind_ask(c, flags);
	if (burst && granted && c->h.flags & MFS_FLAG_WANTS_WRITES)
		c->h.flags |= MFS_FLAG_BEHIND;
	return c->h.flags & MFS_FLAG_BEHIND;
}

void behind_write(struct call *c, int flags, call_fn *done)
{
	const bool early = choose_flags(c, flags);
	const uint64_t xid = c->h.xid;
	const size_t size = c->size;
	const pid_t pid = c->pid;
	struct peer *p = c->peer;
	fuse_req_t req;

	local_call(c, done);
	if (!early)
		return;
	pthread_mutex_lock(&p->lock);
	req = take_request(p, xid);
	pthread_mutex_unlock(&p->lock);
	if (!req)
		return;
	FAIL_POINT("mfs/behind");
	fuse_reply_write(req, size);
	usage_count(pid, p, 0, size);
}

static void adapt_window(struct write_window *w, const struct call *c)
{
	if ((uint64_t)clock_ms() - c->start > QUICK_MS)
		w->bytes_max /= 2;
	else
		w->bytes_max = MIN(w->bytes_max + c->size, WINDOW_BYTES_MAX);
}

/* Needs the peer's lock. @f is NULL if the file is closed. */
static void leave_window(struct call *c, struct file *f)
{
	struct write_window *w = &c->peer->write_window;

	if (f && f->last_early_write == c->h.xid)
		f->last_early_write = 0;
	assert(w->count && w->bytes >= c->size);
	w->count--;
	w->bytes -= c->size;
	state_put(STATE_WRITES, steal_ptr(c->rec));
}

void behind_written(struct call *c, struct result *r)
{
	const int err = r->err ? r->err : r->h->a < c->size ? ENOSPC : 0;
	struct peer *p = c->peer;
	const bool was_early = c->rec && !(c->h.flags & MFS_FLAG_RECORD);
	struct file *f;

	if (was_early && err)
		write_error_keep(c, err);
	pthread_mutex_lock(&p->lock);
	f = file_find(p, c->h.file);
	if (f)
		grants_take_writes(&f->inode->grants, result_grants(c, r), f->id);
	if (f && (c->req || c->h.flags & MFS_FLAG_RECORD))
		f->wrote_ms = (uint64_t)clock_ms();
	adapt_window(&p->write_window, c);
	if (was_early)
		leave_window(c, f);
	pthread_mutex_unlock(&p->lock);
	if (c->parked_xid)
		call_unpark(p, c->parked_xid, EALREADY);
}

/* ------------------------------------------------------------------ closing */

static void done_flush(struct call *c, struct result *r)
{
	if (c->req && (!r->err || r->err == EALREADY))
		r->err = write_error_peek(c->file);
	done_err(c, r);
}

/*
 * Parks the flush until the last write ends. If another flush already waits for that write, this
 * one goes to the server, which answers it after the writes.
 */
void behind_flush(fuse_req_t req, struct file *f)
{
	struct peer *p = f->peer;
	struct call *c, *write;
	uint64_t last, xid;
	bool waits;

	pthread_mutex_lock(&p->lock);
	last = f->last_early_write;
	pthread_mutex_unlock(&p->lock);
	if (!last) {
		fuse_reply_err(req, write_error_peek(f));
		return;
	}
	c = call_new(req, MFS_OP_FLUSH, f->inode, 0);
	if (!c)
		return;
	call_set_file(c, f);
	xid = call_park(c, done_flush);
	pthread_mutex_lock(&p->lock);
	write = call_find(p, last);
	waits = write && !write->parked_xid;
	if (waits)
		write->parked_xid = xid;
	pthread_mutex_unlock(&p->lock);
	if (!waits)
		call_unpark(p, xid, 0);
}
