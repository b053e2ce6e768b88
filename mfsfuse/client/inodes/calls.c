/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds calls, and finds them in their peer's table; see calls.h. */
#include "mfsfuse/client/inodes/calls.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/transport/outbox.h"

struct call *call_new_internal(struct peer *p, enum mfs_op op, const struct mfs_fh *fh, size_t room)
{
	struct call *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->frame.bytes = malloc(MFS_HDR_SIZE + room);
	if (!c->frame.bytes) {
		free(c);
		return NULL;
	}
	c->peer = p;
	c->h.op = (uint16_t)op;
	c->h.xid = xid_next();
	c->h.node = *fh;
	c->out = packer_on(c->frame.bytes + MFS_HDR_SIZE, room);
	return c;
}

static void name_job(struct call *c, uint64_t job)
{
	c->h.err = jobid_seq(job);
	c->h.home = jobid_home(job) == c->peer->number ? 0 : (uint16_t)jobid_home(job);
}

struct call *call_new(fuse_req_t req, enum mfs_op op, struct inode *i, size_t room)
{
	struct call *c = call_new_internal(i->peer, op, &i->fh, room);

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
		c->h.umask = (uint16_t)ctx->umask;
		c->h.xid = request_number();
		if (mfs_op_is_change(op))
			name_job(c, caller_job(c->pid));
		if (request_is_resent()) {
			c->frame.was_sent = true;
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
		if (mfs_op_is_change(c->h.op))
			name_job(c, f->rec->job);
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
	_cleanup_free_ char *copy = strdup(name);
	struct call *c = copy ? call_new(req, op, dir, room) : NULL;

	if (c)
		c->name = steal_ptr(copy);
	else if (!copy && req)
		fuse_reply_err(req, ENOMEM);
	return c;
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
	n->h.home = c->h.home;
	n->pid = c->pid;
	n->req = c->req;
	c->req = NULL;
	return n;
}

const char *call_second_name(const struct call *c)
{
	return c->name + strlen(c->name) + 1;
}

struct call *call_find(struct peer *p, uint64_t xid)
{
	struct call *c = NULL;

	HASH_FIND(hh, p->calls, &xid, sizeof(xid), c);
	return c;
}

void call_remove(struct call *c)
{
	struct peer *p = c->peer;

	if (c->in_calls)
		HASH_DEL(p->calls, c);
	c->in_calls = false;
}

bool call_is_abandoned(const struct call *c)
{
	return !c->req && (c->must_arrive || (c->changes_locks && c->frame.was_sent));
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

struct grant_reply result_grants(const struct call *c, const struct result *r)
{
	return (struct grant_reply){.bits = r->h ? r->h->b : 0,
				    .age = r->h ? r->h->c : 0,
				    .asked_ms = c->start,
				    .dir_changes = c->dir_changes};
}
