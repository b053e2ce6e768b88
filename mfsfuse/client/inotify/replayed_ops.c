/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is shown and said to the user of replay.h. Each answer begins with a look at the server. */
#include "mfsfuse/client/inotify/replayed_ops.h"

#include <errno.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/inotify/replay.h"

static bool is_replay(fuse_req_t req)
{
	return (fuse_req_ctx(req)->uid & ~REPLAY_UID_FLAGS) == REPLAY_UID;
}

static uint32_t flags_of(fuse_req_t req)
{
	return fuse_req_ctx(req)->uid & REPLAY_UID_FLAGS;
}

/* ------------------------------------------------------------------ asking the server */

/* As the super-user: the one who asks does not exist there. */
static struct call *inode_call(fuse_req_t req, enum mfs_op op, fuse_ino_t ino, size_t room)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct call *c = NULL;

	if (!i || !i->peer)
		fuse_reply_err(req, ESTALE);
	else
		c = call_new(req, op, i, room);
	if (c)
		c->h.uid = c->h.gid = 0;
	return c;
}

/* @type: what mknod() and its like are going to make; 0 with others. */
static void look_up(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t type, call_fn *done)
{
	struct call *c = inode_call(req, MFS_OP_LOOKUP, parent, MFS_NAME_MAX);

	if (!c)
		return;
	if (call_set_name(c, name) < 0) {
		fuse_reply_err(req, ENOMEM);
		call_free(c);
		return;
	}
	c->off = type;
	mfs_put_bytes(&c->out, name, strlen(name));
	call_send(c, done);
}

enum found {
	FOUND_NOTHING,
	FOUND_NEW,   /* our kernel does not know that it is there */
	FOUND_KNOWN, /* it does: there is nothing to be told */
	FOUND_ERROR,
};

static enum found found(const struct call *c, const struct result *r)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct mfs_in in = r->in; /* done_entry() will read it again */
	struct mfs_attr a;

	if (r->err)
		return r->err == ENOENT ? FOUND_NOTHING : FOUND_ERROR;
	attr_get(c->peer, &in, &a);
	i = inode_find(c->peer, &a.fh);
	return i && inode_is_at(i, c->inode->id, c->name) ? FOUND_KNOWN : FOUND_NEW;
}

/* ------------------------------------------------------------------ names as they were */

static void reply_made_up(fuse_req_t req, uint32_t flags)
{
	struct fuse_entry_param e = {.ino = inode_unused_id(), .generation = 1};

	e.attr = (struct stat){
		.st_ino = e.ino,
		.st_mode = flags & REPLAY_DIR ? S_IFDIR | 0700 : S_IFREG | 0600,
		.st_nlink = flags & REPLAY_DIR ? 2 : 1,
	};
	fuse_reply_entry(req, &e);
}

/* What our kernel has found there before, so that those who watch that very file hear of it. */
static void reply_earlier(struct call *c, uint32_t flags)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct mfs_attr a;

	if (!(flags & REPLAY_UNKNOWN))
		i = inode_remembered(c->inode->id, c->name);
	if (i) {
		a = inode_attr(i);
		if (S_ISDIR(a.mode) == ((flags & REPLAY_DIR) != 0)) {
			reply_entry(c->req, i, &a);
			return;
		}
		inode_forget(i->id, 1);
	}
	reply_made_up(c->req, flags);
}

static void done_lookup_before(struct call *c, struct result *r)
{
	const enum found f = found(c, r);
	uint32_t flags;

	if (!c->req || f == FOUND_ERROR) {
		done_err(c, r);
		return;
	}
	flags = flags_of(c->req);
	if (f == FOUND_KNOWN)
		done_entry(c, r);
	else if (f == FOUND_NEW && !(flags & REPLAY_GONE))
		fuse_reply_err(c->req, ENOENT);
	else
		reply_earlier(c, flags);
}

/* A watched file or directory that is gone, or has another name. */
static void reply_numbered(fuse_req_t req, const char *name)
{
	_cleanup_inode_ struct inode *i = inode_get(strtoull(name, NULL, 16));
	struct mfs_attr a;

	if (!i || !i->peer) {
		fuse_reply_err(req, ENOENT);
		return;
	}
	a = inode_attr(i);
	a.nlink = S_ISDIR(a.mode) ? 2 : 1;
	inode_ref_kernel(i);
	reply_entry(req, i, &a);
}

static void lookup_in_elsewhere(fuse_req_t req, const char *name)
{
	const uint32_t flags = flags_of(req);

	if (strcmp(name, REPLAY_SOMETHING) != 0)
		reply_numbered(req, name);
	else if ((flags & (REPLAY_GONE | REPLAY_UNKNOWN)) == REPLAY_UNKNOWN)
		reply_made_up(req, flags);
	else
		fuse_reply_err(req, ENOENT);
}

static void lookup_elsewhere(fuse_req_t req, const char *name)
{
	const struct fuse_entry_param e = {
		.ino = CLI_INO_ELSEWHERE,
		.generation = 1,
		.attr = {.st_ino = CLI_INO_ELSEWHERE, .st_mode = S_IFDIR | 0700, .st_nlink = 2},
	};

	if (strcmp(name, REPLAY_ELSEWHERE) == 0)
		fuse_reply_entry(req, &e);
	else
		fuse_reply_err(req, ENOENT);
}

void replay_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (!is_replay(req))
		cli_lookup(req, parent, name);
	else if (parent == FUSE_ROOT_ID)
		lookup_elsewhere(req, name);
	else if (parent == CLI_INO_ELSEWHERE)
		lookup_in_elsewhere(req, name);
	else
		look_up(req, parent, name, 0,
			flags_of(req) & REPLAY_NAMES ? done_lookup_before : done_entry);
}

/* ------------------------------------------------------------------ names that change */

static mode_t type_of(const struct call *c, const struct result *r)
{
	struct mfs_in in = r->in;
	struct mfs_attr a;

	attr_get(c->peer, &in, &a);
	return a.mode & S_IFMT;
}

/* ENOTSUP: it is of another type. */
static void done_there(struct call *c, struct result *r)
{
	if (r->err == 0 && found(c, r) != FOUND_NEW)
		r->err = EEXIST;
	if (r->err == 0 && type_of(c, r) != c->off)
		r->err = ENOTSUP;
	done_entry(c, r);
}

void replay_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev)
{
	if (is_replay(req))
		look_up(req, parent, name, mode & S_IFMT, done_there);
	else
		cli_mknod(req, parent, name, mode, rdev);
}

void replay_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	if (is_replay(req))
		look_up(req, parent, name, S_IFDIR, done_there);
	else
		cli_mkdir(req, parent, name, mode);
}

void replay_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name)
{
	if (is_replay(req))
		look_up(req, parent, name, S_IFLNK, done_there);
	else
		cli_symlink(req, target, parent, name);
}

static void done_gone(struct call *c, struct result *r)
{
	const enum found f = found(c, r);

	if (f != FOUND_ERROR)
		r->err = f == FOUND_KNOWN ? EEXIST : 0;
	done_err(c, r);
}

static void remove_name(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (parent == CLI_INO_ELSEWHERE)
		fuse_reply_err(req, 0);
	else
		look_up(req, parent, name, 0, done_gone);
}

void replay_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (is_replay(req))
		remove_name(req, parent, name);
	else
		cli_unlink(req, parent, name);
}

void replay_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (is_replay(req))
		remove_name(req, parent, name);
	else
		cli_rmdir(req, parent, name);
}

void replay_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t parent2,
		   const char *name2, unsigned int flags)
{
	if (!is_replay(req))
		cli_rename(req, parent, name, parent2, name2, flags);
	else if (parent2 == CLI_INO_ELSEWHERE)
		remove_name(req, parent, name);
	else
		look_up(req, parent2, name2, 0, done_err);
}

/* ------------------------------------------------------------------ files that change */

static void answer_attr(fuse_req_t req, fuse_ino_t ino)
{
	struct call *c = inode_call(req, MFS_OP_GETATTR, ino, 0);

	if (c)
		call_send(c, done_attr);
}

void replay_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	if (is_replay(req))
		answer_attr(req, ino);
	else
		cli_getattr(req, ino, fi);
}

void replay_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int to_set,
		    struct fuse_file_info *fi)
{
	if (is_replay(req))
		answer_attr(req, ino);
	else
		cli_setattr(req, ino, st, to_set, fi);
}

/* Only to be closed again. */
void replay_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	if (!is_replay(req)) {
		cli_open(req, ino, fi);
		return;
	}
	maps_open_plain(ino, fi);
	if (fuse_reply_open(req, fi) == -ENOENT)
		maps_close_plain(ino, fi);
}
