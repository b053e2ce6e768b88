/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements early_writes.h. */
#include "mfsfuse/client/ops/early_writes.h"

#include <errno.h>
#include <fcntl.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/output_barrier.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/write_errors.h"
#include "mfsfuse/client/write_back/queue.h"

/* A program that pauses longer between writes gains nothing, so others see its writes at once. */
#define BURST_MS TEST_NUMBER("mfs/burst-ms", 5)
/* A program that opens a file with these flags wants to wait. */
#define WAITING_FLAGS (O_SYNC | O_DSYNC | O_DIRECT)

void early_writes_ask(struct call *c, int flags)
{
	if (!(flags & WAITING_FLAGS))
		c->h.flags |= MFS_FLAG_WANTS_WRITES;
}

void early_writes_begin(struct file *f, struct grant_reply r)
{
	LOCK_SCOPE(&f->peer->lock);
	grants_take_writes(&f->inode->grants, r, f->id);
	f->wrote_ms = (uint64_t)clock_ms();
}

/* ------------------------------------------------------------------ writes */

bool early_write_intercept(fuse_req_t req, struct file *f, size_t size)
{
	const bool is_queued = queue_has_request(f->peer);
	const int err = is_queued ? 0 : write_error_take(f);

	if (is_queued)
		fuse_reply_write(req, size);
	else if (err)
		fuse_reply_err(req, err);
	return is_queued || err;
}

/* Sets the call's flags, and says whether it may enter the queue. */
static bool prepare_entry(struct call *c, int flags)
{
	const uint64_t burst_ms = BURST_MS;
	const struct file *f = c->file;
	bool is_granted, is_burst;

	LOCK_SCOPE(&c->peer->lock);
	is_granted = grants_allow_early_write(&f->inode->grants, f->id);
	is_burst = (uint64_t)clock_ms() <= f->wrote_ms + burst_ms;
	/* Home would recall an idle grant, and the cached file with it. */
	if (is_granted || is_burst)
		early_writes_ask(c, flags);
	if (!is_burst || !is_granted || f->local || !(c->h.flags & MFS_FLAG_WANTS_WRITES))
		return false;
	c->h.flags |= MFS_FLAG_BEHIND;
	return true;
}

void early_write_send(struct call *c, int flags, call_fn *done)
{
	const size_t size = c->size;
	const pid_t pid = c->pid;
	struct peer *p = c->peer;
	fuse_req_t req;

	if (output_barrier_is_output_file(pid, c->inode->id))
		c->h.flags |= MFS_FLAG_OUTPUT;
	if (!prepare_entry(c, flags)) {
		local_call(c, done);
		return;
	}
	req = call_send_early(c, done);
	if (req) {
		fuse_reply_write(req, size);
		usage_count(pid, p, 0, size);
	}
}

void early_write_ended(const struct call *c, const struct result *r)
{
	struct file *f;

	LOCK_SCOPE(&c->peer->lock);
	f = file_find(c->peer, c->h.file);
	if (f)
		grants_take_writes(&f->inode->grants, result_grants(c, r), f->id);
	if (f && c->req)
		f->wrote_ms = (uint64_t)clock_ms();
	queue_time_write(c);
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
void early_writes_flush(fuse_req_t req, struct file *f)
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
