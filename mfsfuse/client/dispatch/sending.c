/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The life of a call in mosix-mfs: built from the kernel's request, sent or parked, and finished by
 * the server's reply or an error.
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/scope_lock.h"
#include "common/system/proc.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/dispatch/records.h"

/* Our own calls have odd xids; calls for the kernel use its request numbers, which are even. */
static atomic_uint_fast64_t last_xid;

uint64_t call_next_xid(void)
{
	uint64_t none = 0;

	/* Start from the clock, to avoid the xids of an earlier process. */
	if (!atomic_load(&last_xid))
		atomic_compare_exchange_strong(&last_xid, &none, (uint64_t)clock_nsec() << 1 | 1);
	return atomic_fetch_add(&last_xid, 2) + 2;
}

bool request_is_from_criu(fuse_req_t req)
{
	const struct fuse_ctx *ctx = fuse_req_ctx(req);
	_cleanup_free_ char *name = NULL;
	uid_t real;

	/* criu accesses files with the IDs of the job's user, but its real user is root. */
	return proc_read(ctx->pid, "comm", &name) == 0 && strcmp(name, "criu\n") == 0 &&
	       proc_uid(ctx->pid, &real) == 0 && real == 0;
}

/* ------------------------------------------------------------------ creating */

struct call *call_new_internal(struct peer *p, enum mfs_op op, const struct mfs_fh *fh, size_t room)
{
	struct call *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->msg = malloc(MFS_HDR_SIZE + room);
	if (!c->msg) {
		free(c);
		return NULL;
	}
	c->peer = p;
	c->h.op = (uint16_t)op;
	c->h.xid = call_next_xid();
	c->h.node = *fh;
	c->out = packer_on(c->msg + MFS_HDR_SIZE, room);
	return c;
}

static void name_job(struct call *c, uint64_t job)
{
	c->h.err = jobid_home(job) == c->peer->number ? jobid_seq(job) : 0;
}

struct call *call_new(fuse_req_t req, enum mfs_op op, struct inode *i, size_t room)
{
	const struct mfs_fh fh = inode_handle(i);
	struct call *c = call_new_internal(i->peer, op, &fh, room);

	if (!c) {
		if (req)
			fuse_reply_err(req, ENOMEM);
		return NULL;
	}
	inode_ref(i);
	c->inode = i;
	c->req = req;
	if (req) {
		const struct fuse_ctx *ctx = fuse_req_ctx(req);

		c->pid = ctx->pid;
		c->h.uid = ctx->uid;
		c->h.gid = ctx->gid;
		c->h.umask = ctx->umask;
		c->h.xid = request_number();
		if (mfs_op_is_change(op))
			name_job(c, usage_job_of(c->pid));
		if (request_is_resent()) {
			c->sent_once = true;
			c->h.flags = MFS_FLAG_RESENT;
		}
	}
	return c;
}

void call_set_file(struct call *c, struct file *f)
{
	c->file = f;
	c->h.file = f->id;
	if (f->role) {
		c->pinned = f;
		f->pins++;
	}
	/* The kernel's own write-back has no caller: act as the user who opened the file. */
	if (c->pid == 0) {
		c->job = f->rec->job;
		if (mfs_op_is_change(c->h.op))
			name_job(c, c->job);
		c->h.uid = f->uid;
		c->h.gid = f->gid;
	}
}

struct call *call_new_file(fuse_req_t req, enum mfs_op op, const struct fuse_file_info *fi,
			   size_t room)
{
	struct file *f = file_of(fi);
	struct call *c;

	if (!f || f->err) {
		fuse_reply_err(req, f ? f->err : EBADF);
		return NULL;
	}
	c = call_new(req, op, f->inode, room);
	if (c)
		call_set_file(c, f);
	return c;
}

struct call *call_new_named(fuse_req_t req, enum mfs_op op, struct inode *dir, const char *name,
			    size_t room)
{
	struct call *c = call_new(req, op, dir, room);

	if (!c)
		return NULL;
	c->name = strdup(name);
	if (c->name)
		return c;
	call_refuse(c, ENOMEM);
	return NULL;
}

void call_refuse(struct call *c, int err)
{
	if (c->req)
		fuse_reply_err(c->req, err);
	call_free(c);
}

/* Copies no body, because none of the retried calls has one. */
struct call *call_again(struct call *c)
{
	struct call *n = call_new_internal(c->peer, (enum mfs_op)c->h.op, &c->h.node, 0);

	if (!n)
		return NULL;
	inode_ref(c->inode);
	n->inode = c->inode;
	n->h.uid = c->h.uid;
	n->h.gid = c->h.gid;
	n->h.err = c->h.err;
	n->pid = c->pid;
	n->req = c->req;
	c->req = NULL;
	return n;
}

void call_free(struct call *c)
{
	file_unpinp(&c->pinned);
	job_log_putp(&c->log);
	inode_put(c->inode);
	inode_put(c->inode2);
	free(c->name);
	free(c->msg);
	free(c);
}

/* ------------------------------------------------------------------ sending */

/* libfuse may call this at once, before the call is sent. The watchdog does the rest. */
static void on_interrupt(fuse_req_t req, void *data)
{
	watchdog_interrupt((uint64_t)(uintptr_t)data);
}

static bool table_add(struct peer *p, struct call *c)
{
	LOCK_SCOPE(&p->lock);
	HASH_ADD(hh, p->calls, h.xid, sizeof(c->h.xid), c);
	c->in_calls = c->hh.tbl != NULL;
	return c->in_calls;
}

/* Needs the peer's lock. */
static void send_in_turn(struct peer *p, struct call *c)
{
	c->awaits_turn = lock_must_wait(p, c) || !records_admit(c);
	if (!c->awaits_turn)
		peer_send(p, c);
	else if (!p->stream)
		peer_want(p);
}

/* Adds the call to the table and sends it. From here on only call_finish() ends it. */
static void submit_call(struct call *c)
{
	struct peer *p = c->peer;

	mfs_hdr_pack(&c->h, c->msg);
	c->busy = true;
	if (!table_add(p, c)) {
		call_finish(c, ENOMEM, NULL, NULL, 0);
		return;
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
	if (!c->parked)
		send_in_turn(p, c);
	else if (!p->stream)
		peer_want(p);
}

void call_send(struct call *c, call_fn *done)
{
	c->done = done;
	if (c->out.failed) {
		done(c, &(struct result){.err = EINVAL});
		call_free(c);
		return;
	}
	c->h.len = (uint32_t)c->out.len;
	c->len = MFS_HDR_SIZE + c->out.len;
	c->start = (uint64_t)clock_ms();
	deleg_call_begins(c);
	mirror_call_begins(c);
	records_call_begins(c);
	submit_call(c);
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
	const uint64_t xid = call_next_xid();

	pthread_mutex_lock(&c->peer->lock);
	call_remove(c);
	pthread_mutex_unlock(&c->peer->lock);
	c->stale_retried = true;
	c->parked = true;
	c->sent = 0;
	/* A resent call stays marked as resent: the previous server may have carried it out. */
	c->sent_once = c->h.flags & MFS_FLAG_RESENT;
	c->h.xid = xid;
	submit_call(c);
	return xid;
}

struct call *call_find(struct peer *p, uint64_t xid)
{
	struct call *c = NULL;

	HASH_FIND(hh, p->calls, &xid, sizeof(xid), c);
	return c;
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

void call_remove(struct call *c)
{
	struct peer *p = c->peer;

	if (c->in_calls)
		HASH_DEL(p->calls, c);
	c->in_calls = false;
}

bool call_is_abandoned(const struct call *c)
{
	return !c->req && (c->must_arrive || (c->changes_locks && c->sent_once));
}

void calls_send_waiting(struct peer *p)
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
	mirror_call_ends(c, &r);
	if (!err)
		unsynced_note(c);
	c->done(c, &r);
	records_call_ends(c, &r);
	retire_call(c);
}

bool result_attr(const struct call *c, struct result *r, struct mfs_attr *ret)
{
	if (r->err)
		return false;
	attr_get(c->peer, &r->in, ret);
	if (r->in.failed)
		r->err = EIO;
	return r->err == 0;
}

void done_err(struct call *c, struct result *r)
{
	if (c->req)
		fuse_reply_err(c->req, r->err);
}
