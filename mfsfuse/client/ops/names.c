/* SPDX-License-Identifier: GPL-2.0-or-later */
/* FUSE operations of mosix-mfs that create, remove and rename names. */
#include "mfsfuse/client/ops/names.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/name_grants.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/ops/lookup.h"
#include "mfsfuse/client/ops/symlink.h"

/* Creates a call about a name in a peer's directory. On failure, answers @req and returns NULL. */
static struct call *dir_call(fuse_req_t req, enum mfs_op op, fuse_ino_t parent, const char *name,
			     size_t room)
{
	_cleanup_inode_ struct inode *dir = inode_get(parent);

	if (!dir || !dir->peer) {
		fuse_reply_err(req, dir ? EROFS : ESTALE);
		return NULL;
	}
	if (denied_answer(req, parent))
		return NULL;
	if (strlen(name) > MFS_NAME_MAX) {
		fuse_reply_err(req, ENAMETOOLONG);
		return NULL;
	}
	return call_new_named(req, op, dir, name, room);
}

static void send_with_name(struct call *c, call_fn *done)
{
	pack_raw(&c->out, c->name, strlen(c->name));
	call_send(c, done);
}

void client_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev)
{
	struct call *c = dir_call(req, MFS_OP_MKNOD, parent, name, MFS_NAME_MAX);

	if (!c)
		return;
	c->h.a = mode;
	c->h.b = rdev;
	send_with_name(c, done_entry);
}

void client_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	struct call *c = dir_call(req, MFS_OP_MKDIR, parent, name, MFS_NAME_MAX);

	if (!c)
		return;
	c->h.a = mode;
	send_with_name(c, done_entry);
}

static void done_removed(struct call *c, struct result *r)
{
	if (!r->err) {
		inode_name_deleted(c->inode->id, c->name);
		deleg_take_name(c, r, 0, false);
	}
	done_err(c, r);
}

void client_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct call *c = dir_call(req, MFS_OP_UNLINK, parent, name, MFS_NAME_MAX);

	if (!c)
		return;
	pack_raw(&c->out, name, strlen(name));
	send_removal(c, c->inode, name, done_removed);
}

void client_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct call *c = dir_call(req, MFS_OP_RMDIR, parent, name, MFS_NAME_MAX);

	if (c)
		send_with_name(c, done_removed);
}

void client_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name)
{
	struct call *c = dir_call(req, MFS_OP_SYMLINK, parent, name, strlen(target) + 512);

	if (!c)
		return;
	mfs_put_string(&c->out, name, strlen(name));
	mfs_put_string(&c->out, target, strlen(target));
	call_send(c, done_entry);
}

void client_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	_cleanup_inode_ struct inode *dir = inode_get(parent);
	struct call *c;

	if (!i || !dir || !i->peer || i->peer != dir->peer) {
		fuse_reply_err(req, i && dir ? EXDEV : ESTALE);
		return;
	}
	if (denied_answer(req, ino))
		return;
	/* c->inode is the directory, because done_entry() takes it as the new entry's parent. */
	c = dir_call(req, MFS_OP_LINK, parent, name, MFS_FH_SIZE + MFS_NAME_MAX + 2);
	if (!c)
		return;
	inode_ref(i);
	c->inode2 = i;
	c->h.node = i->fh;
	c->h.file = file_hint(i);
	mfs_put_fh(&c->out, &dir->fh);
	mfs_put_string(&c->out, name, strlen(name));
	call_send(c, done_entry);
}

/*
 * The kernel moves its entry to the new name together with the timeout, which came from the old
 * directory's delegation. It keeps both directories locked until it has the answer.
 */
static void done_rename(struct call *c, struct result *r)
{
	if (!r->err && !(c->h.a & RENAME_EXCHANGE))
		inode_name_deleted(c->inode2->id, call_second_name(c));
	if (!r->err)
		deleg_renamed(c, r, call_second_name(c));
	done_err(c, r);
}

/* Stores both names in c->name, one after the other. */
static int set_names(struct call *c, const char *name, const char *name2)
{
	const size_t n = strlen(name) + 1, n2 = strlen(name2) + 1;
	char *both = malloc(n + n2);

	if (!both)
		return -ENOMEM;
	memcpy(both, name, n);
	memcpy(both + n, name2, n2);
	free(c->name);
	c->name = both;
	return 0;
}

void client_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t parent2,
		   const char *name2, unsigned int flags)
{
	_cleanup_inode_ struct inode *dir2 = inode_get(parent2);
	struct call *c =
		dir_call(req, MFS_OP_RENAME, parent, name, MFS_FH_SIZE + 2 * (MFS_NAME_MAX + 2));

	if (!c)
		return;
	if (!dir2 || dir2->peer != c->peer || strlen(name2) > MFS_NAME_MAX) {
		call_refuse(c, !dir2 ? ESTALE : dir2->peer != c->peer ? EXDEV : ENAMETOOLONG);
		return;
	}
	if (denied_answer(req, parent2)) {
		call_free(c);
		return;
	}
	if (set_names(c, name, name2) < 0) {
		call_refuse(c, ENOMEM);
		return;
	}
	inode_ref(dir2);
	c->inode2 = dir2;
	c->h.a = flags;
	mfs_put_fh(&c->out, &dir2->fh);
	mfs_put_string(&c->out, name, strlen(name));
	mfs_put_string(&c->out, name2, strlen(name2));
	send_removal(c, dir2, name2, done_rename);
}
