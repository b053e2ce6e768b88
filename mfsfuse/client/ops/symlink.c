/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and caches the targets of symbolic links for mosix-mfs. The kernel caches them too. */
#include "mfsfuse/client/ops/symlink.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/ops/root.h"

/*
 * Returns false if the link's target may not be cached now. A link never changes, but a new one may
 * have the pin of an old one. Only delegated attributes tell them apart.
 */
static bool get_link_stamp(struct inode *i, struct stamp *ret)
{
	struct mfs_attr a = {0};

	if (i->fh.kind != MFS_FH_HANDLE && deleg_attr(i, &a) <= 0)
		return false;
	*ret = stamp_of(&a);
	return true;
}

static void cache_link_target(struct inode *i, const char *target)
{
	struct stamp stamp;

	if (!get_link_stamp(i, &stamp))
		return;
	LOCK_SCOPE(&i->peer->lock);
	free(i->target);
	i->target = strdup(target);
	i->target_stamp = stamp;
}

static bool get_cached_target(struct inode *i, char ret[MFS_TARGET_MAX + 1])
{
	struct stamp stamp;

	if (!get_link_stamp(i, &stamp))
		return false;
	LOCK_SCOPE(&i->peer->lock);
	if (!i->target || !i->peer->stream || !stamp_is_same_version(stamp, i->target_stamp))
		return false;
	strlcpy(ret, i->target, MFS_TARGET_MAX + 1);
	return true;
}

/* The kernel caches every target, so it must drop that of a pinned link again. */
static void answer_link(fuse_req_t req, struct inode *i, const char *target)
{
	if (i->fh.kind == MFS_FH_HANDLE) {
		fuse_reply_readlink(req, target);
		return;
	}
	deleg_keep(i);
	fuse_reply_readlink(req, target);
	(void)kernel_drop_pages_soon(i, TASK_DELEG, NULL, NULL);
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

static void done_readlink(struct call *c, struct result *r)
{
	char target[MFS_TARGET_MAX + 1];

	take_link_target(c, r, target);
	if (r->err || !c->req)
		done_err(c, r);
	else
		answer_link(c->req, c->inode, target);
}

static void done_last_readlink(struct call *c, struct result *r)
{
	char target[MFS_TARGET_MAX + 1];

	take_link_target(c, r, target);
	call_unpark(c->peer, c->parked_xid, 0);
}

/* True for a symbolic link whose target could be cached, but is not. */
static bool lacks_link_target(struct inode *i)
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
	char target[MFS_TARGET_MAX + 1];
	struct call *c;

	if (root_readlink(req, ino) || denied_answer(req, ino))
		return;
	i = inode_get(ino);
	if (!i || !i->peer) {
		fuse_reply_err(req, i ? EINVAL : ESTALE);
		return;
	}
	if (get_cached_target(i, target)) {
		answer_link(req, i, target);
		return;
	}
	c = call_new(req, MFS_OP_READLINK, i, 0);
	if (c)
		call_send(c, done_readlink);
}
