/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and caches the targets of symbolic links for mosix-mfs. The kernel caches them too. */
#include <errno.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/denied_names.h"
#include "mfsfuse/client/ops/operations.h"

/* Caches the target. A symbolic link never changes: a new link has a new handle. */
static void cache_link_target(struct inode *i, const char *target)
{
	LOCK_SCOPE(&i->peer->lock);
	if (!i->target && i->fh.kind == MFS_FH_HANDLE)
		i->target = strdup(target);
}

static bool answer_cached_link(fuse_req_t req, struct inode *i)
{
	bool known;

	pthread_mutex_lock(&i->peer->lock);
	known = i->target && i->peer->stream;
	pthread_mutex_unlock(&i->peer->lock);
	if (known)
		fuse_reply_readlink(req, i->target);
	return known;
}

/* Copies the target from the reply, and caches it. Sets r->err if there is none. */
static void take_link_target(struct call *c, struct result *r, char ret[MFS_TARGET_MAX + 1])
{
	if (r->err == 0 && (r->in.len > MFS_TARGET_MAX || memchr(r->in.data, '\0', r->in.len)))
		r->err = EIO;
	if (r->err)
		return;
	memcpy(ret, r->in.data, r->in.len);
	ret[r->in.len] = '\0';
	cache_link_target(c->inode, ret);
}

void done_readlink(struct call *c, struct result *r)
{
	char target[MFS_TARGET_MAX + 1];

	take_link_target(c, r, target);
	if (r->err || !c->req) {
		done_err(c, r);
	} else if (c->inode->fh.kind == MFS_FH_HANDLE) {
		fuse_reply_readlink(c->req, target);
	} else {
		/* Without handles, as on sshfs, a new link may have the inode of the old one. */
		deleg_keep(c->inode);
		fuse_reply_readlink(c->req, target);
		deleg_drop_link(c->inode);
	}
}

static void done_last_readlink(struct call *c, struct result *r)
{
	char target[MFS_TARGET_MAX + 1];

	take_link_target(c, r, target);
	call_unpark(c->peer, c->parked_xid, 0);
}

bool lacks_link_target(struct inode *i)
{
	bool lacks;

	pthread_mutex_lock(&i->peer->lock);
	lacks = !i->target && i->fh.kind == MFS_FH_HANDLE;
	pthread_mutex_unlock(&i->peer->lock);
	return lacks && S_ISLNK(inode_attr(i).mode);
}

void send_removal(struct call *c, const struct inode *dir, const char *name, call_fn *done)
{
	_cleanup_inode_ struct inode *i = inode_at(dir->id, name);
	struct call *first =
		i && lacks_link_target(i) ? call_new(NULL, MFS_OP_READLINK, i, 0) : NULL;

	if (!first) {
		call_send(c, done);
		return;
	}
	first->parked_xid = call_park(c, done);
	call_send(first, done_last_readlink);
}

void client_readlink(fuse_req_t req, fuse_ino_t ino)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct call *c;

	if (root_readlink(req, ino) || denied_answer(req, ino))
		return;
	i = inode_get(ino);
	if (!i || !i->peer) {
		fuse_reply_err(req, i ? EINVAL : ESTALE);
		return;
	}
	if (answer_cached_link(req, i))
		return;
	c = call_new(req, MFS_OP_READLINK, i, 0);
	if (c)
		call_send(c, done_readlink);
}
