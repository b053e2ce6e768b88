/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * In mosix-mfs: answers the replay user's requests (replay.h). Answers are based on a lookup or
 * getattr at the server; nothing is changed there.
 */
#include "mfsfuse/client/inotify/replayed_ops.h"

#include <errno.h>

#include "common/cleanup.h"
#include "common/number.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inotify/replay.h"
#include "mfsfuse/client/ops/inode.h"
#include "mfsfuse/client/ops/lookup.h"
#include "mfsfuse/client/ops/names.h"
#include "mfsfuse/client/ops/open.h"

bool request_is_replay(fuse_req_t req)
{
	return (fuse_req_ctx(req)->uid & ~REPLAY_UID_FLAGS) == REPLAY_UID;
}

static uint32_t flags_of(fuse_req_t req)
{
	return fuse_req_ctx(req)->uid & REPLAY_UID_FLAGS;
}

/* ------------------------------------------------------------------ asking the server */

/* Creates a call as root, because the replay user does not exist at the server. */
static struct call *inode_call(fuse_req_t req, enum mfs_op op, fuse_ino_t ino, const char *name)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct call *c = NULL;

	if (!i || !i->peer)
		fuse_reply_err(req, ESTALE);
	else if (name)
		c = call_new_named(req, op, i, name, MFS_NAME_MAX);
	else
		c = call_new(req, op, i, 0);
	if (c)
		c->h.uid = c->h.gid = 0;
	return c;
}

/* @type is the file type that mknod, mkdir or symlink is to create; 0 for other operations. */
static void send_lookup(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t type,
			call_fn *done)
{
	struct call *c = inode_call(req, MFS_OP_LOOKUP, parent, name);

	if (!c)
		return;
	c->off = type;
	pack_raw(&c->out, name, strlen(name));
	call_send(c, done);
}

enum found {
	FOUND_NOTHING,
	FOUND_NEW,   /* the name exists, but our kernel does not know that */
	FOUND_KNOWN, /* our kernel knows the name: no event is due */
	FOUND_ERROR,
};

static enum found classify_lookup(const struct call *c, const struct result *r)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct unpacker in = r->in; /* done_entry() will read it again */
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

/*
 * Answers with the inode that our kernel last found under the name, so that watchers of that file
 * get the event.
 */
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
	const enum found f = classify_lookup(c, r);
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

/* Answers with a watched inode, named by its number, that was removed or renamed. */
static void reply_numbered(fuse_req_t req, const char *name)
{
	_cleanup_inode_ struct inode *i = inode_get(number_after(name, "", 16));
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
		.ino = CLIENT_INO_ELSEWHERE,
		.generation = 1,
		.attr = {.st_ino = CLIENT_INO_ELSEWHERE, .st_mode = S_IFDIR | 0700, .st_nlink = 2},
	};

	if (strcmp(name, REPLAY_ELSEWHERE) == 0)
		fuse_reply_entry(req, &e);
	else
		fuse_reply_err(req, ENOENT);
}

void replay_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (!request_is_replay(req))
		client_lookup(req, parent, name);
	else if (parent == FUSE_ROOT_ID)
		lookup_elsewhere(req, name);
	else if (parent == CLIENT_INO_ELSEWHERE)
		lookup_in_elsewhere(req, name);
	else
		send_lookup(req, parent, name, 0,
			    flags_of(req) & REPLAY_NAMES ? done_lookup_before : done_entry);
}

/* ------------------------------------------------------------------ names that change */

static mode_t type_of(const struct call *c, const struct result *r)
{
	struct unpacker in = r->in;
	struct mfs_attr a;

	attr_get(c->peer, &in, &a);
	return a.mode & S_IFMT;
}

/* Accepts the creation if the name is new to our kernel. ENOTSUP means that it has another type. */
static void done_created(struct call *c, struct result *r)
{
	if (r->err == 0 && classify_lookup(c, r) != FOUND_NEW)
		r->err = EEXIST;
	if (r->err == 0 && type_of(c, r) != c->off)
		r->err = ENOTSUP;
	done_entry(c, r);
}

void replay_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev)
{
	if (request_is_replay(req))
		send_lookup(req, parent, name, mode & S_IFMT, done_created);
	else
		client_mknod(req, parent, name, mode, rdev);
}

void replay_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	if (request_is_replay(req))
		send_lookup(req, parent, name, S_IFDIR, done_created);
	else
		client_mkdir(req, parent, name, mode);
}

void replay_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name)
{
	if (request_is_replay(req))
		send_lookup(req, parent, name, S_IFLNK, done_created);
	else
		client_symlink(req, target, parent, name);
}

static void done_removed(struct call *c, struct result *r)
{
	const enum found f = classify_lookup(c, r);

	if (f != FOUND_ERROR)
		r->err = f == FOUND_KNOWN ? EEXIST : 0;
	done_err(c, r);
}

static void remove_name(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (parent == CLIENT_INO_ELSEWHERE)
		fuse_reply_err(req, 0);
	else
		send_lookup(req, parent, name, 0, done_removed);
}

void replay_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (request_is_replay(req))
		remove_name(req, parent, name);
	else
		client_unlink(req, parent, name);
}

void replay_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (request_is_replay(req))
		remove_name(req, parent, name);
	else
		client_rmdir(req, parent, name);
}

void replay_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t parent2,
		   const char *name2, unsigned int flags)
{
	if (!request_is_replay(req))
		client_rename(req, parent, name, parent2, name2, flags);
	else if (parent2 == CLIENT_INO_ELSEWHERE)
		remove_name(req, parent, name);
	else
		send_lookup(req, parent2, name2, 0, done_err);
}

/* ------------------------------------------------------------------ files that change */

static void answer_attr(fuse_req_t req, fuse_ino_t ino)
{
	struct call *c = inode_call(req, MFS_OP_GETATTR, ino, NULL);

	if (c)
		call_send(c, done_attr);
}

void replay_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	if (request_is_replay(req))
		answer_attr(req, ino);
	else
		client_getattr(req, ino, fi);
}

static bool is_watched(fuse_ino_t ino)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);

	return i && i->watchers;
}

void replay_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int to_set,
		    struct fuse_file_info *fi)
{
	if (!request_is_replay(req))
		client_setattr(req, ino, st, to_set, fi);
	else if (flags_of(req) & REPLAY_UNWATCHED && is_watched(ino))
		fuse_reply_err(req, EALREADY);
	else
		answer_attr(req, ino);
}

/* The replay user opens a file only to close it again, for IN_CLOSE_WRITE. */
void replay_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	if (!request_is_replay(req)) {
		client_open(req, ino, fi);
		return;
	}
	maps_open_plain(ino, fi);
	if (fuse_reply_open(req, fi) == -ENOENT)
		maps_close_plain(ino, fi);
}
