/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers lookups. By default names have a timeout of 0, so every step of a path goes to the
 * server, which checks it for the caller. If the server has delegated them, the kernel caches them
 * or we answer. The kernel caches names only in directories that everybody may search.
 */
#include "mfsfuse/client/ops/lookup.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/mfs/job_marks.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/cache/known_directories.h"
#include "mfsfuse/client/cache/name_grants.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/ops/named_pipes.h"
#include "mfsfuse/client/ops/root.h"
#include "mfsfuse/client/ops/stat_ahead.h"

/*
 * Fifos and sockets are local to the node where they are used: the kernel opens them without asking
 * us, whatever their mode. So a user without permission gets a separate inode, which connects to no
 * permitted user, and each use of the name asks the server for the permission.
 */
static bool is_fifo_or_socket(uint32_t mode)
{
	return S_ISFIFO(mode) || S_ISSOCK(mode);
}

/*
 * Returns how long the kernel may cache the call's name. @known: the kernel may be revalidating a
 * name that it already knows.
 */
static double name_seconds(struct call *c, const struct result *r, const struct mfs_attr *child,
			   uint64_t id, bool known)
{
	if (!c->name)
		return 0.0;
	if (!is_fifo_or_socket(child->mode))
		return deleg_take_name(c, r, id, known);
	deleg_refuse_name(c);
	return 0.0;
}

static bool makes_name(const struct call *c)
{
	return c->h.op == MFS_OP_MKNOD || c->h.op == MFS_OP_MKDIR || c->h.op == MFS_OP_SYMLINK ||
	       c->h.op == MFS_OP_LINK;
}

/*
 * Two jobs that met in this node's copy of a fifo would miss those who use it elsewhere. With an
 * inode for each they wait, and the tether brings them home. Returns a value for fh.barred.
 */
static uint32_t find_pipe_owner(const struct call *c, const struct mfs_attr *a)
{
	const uint64_t job =
		S_ISFIFO(a->mode) && c->req ? caller_job(fuse_req_ctx(c->req)->pid) : 0;

	if (!job || !job_mark_is_set(job, JOB_MARK_OWN_PIPES))
		return 0;
	return (uint32_t)job | UINT32_C(1) << 31;
}

void done_entry(struct call *c, struct result *r)
{
	const bool made = r->err == 0 && makes_name(c);
	_cleanup_inode_ struct inode *i = NULL;
	struct mfs_attr a;
	bool known;
	double seconds;

	if (result_attr(c, r, &a)) {
		a.fh.barred = a.flags & MFS_ATTR_BARRED ? MFS_ATTR_BARRED : find_pipe_owner(c, &a);
		i = inode_learn(c->peer, &a, c->inode->id, c->name, &known);
		if (!i)
			r->err = ENOMEM;
	}
	if (made && (r->err || !c->req))
		deleg_expire_created(c->inode, c->name);
	if (r->err) {
		done_err(c, r);
		return;
	}
	assert(i);
	if (S_ISFIFO(a.mode))
		named_pipe_note(c, a.ino);
	if (!c->req) {
		inode_forget(i->id, 1);
		return;
	}
	if (!S_ISDIR(a.mode))
		stat_ahead_count(c->inode);
	denied_remove(c->h.uid, i);
	i->rec->finder = c->h.uid + 1;
	seconds = name_seconds(c, r, &a, i->id, known && c->h.op == MFS_OP_LOOKUP);
	known_dir_begin(i, result_grants(c, r), c->h.uid);
	reply_entry_cached(c->req, i, &a, seconds, deleg_attr_seconds(c, r, i, &a));
}

struct inode *inode_remembered(uint64_t parent, const char *name)
{
	struct inode *i = inode_at(parent, name);

	if (i)
		inode_ref_kernel(i);
	return i;
}

/*
 * Decides without the server: the user has found the inode before, or everybody could search the
 * directory when the server last answered.
 */
static bool may_know(uint32_t uid, const struct inode *dir, const struct inode *i)
{
	return uid == 0 || deleg_was_searchable(dir) || i->rec->finder == uid + 1;
}

/* False if the kernel uses such an inode without asking us, as it reads a cached link. */
static bool can_be_denied(uint32_t mode)
{
	return !is_fifo_or_socket(mode) && !S_ISLNK(mode);
}

/*
 * Answers a failed lookup: the server is unreachable, or has refused the user (@refused). An error
 * would make the kernel unmount everything below the name, and show it as deleted to all who have
 * it open or as their working directory. So answer with the last known inode; using it will fail.
 */
static void reply_failed_lookup(fuse_req_t req, struct inode *dir, const char *name, int err,
				bool refused)
{
	const uint32_t uid = fuse_req_ctx(req)->uid;
	_cleanup_inode_ struct inode *i = NULL;
	struct mfs_attr a;

	if (refused ? err != ESTALE && err != ENOTDIR : err == EHOSTUNREACH)
		i = inode_remembered(dir->id, name);
	if (!i) {
		fuse_reply_err(req, err);
		return;
	}
	a = inode_attr(i);
	if ((!refused && !is_fifo_or_socket(a.mode) && may_know(uid, dir, i)) ||
	    (can_be_denied(a.mode) && denied_add(fuse_req_ctx(req), i, err))) {
		reply_entry(req, i, &a);
		return;
	}
	inode_forget(i->id, 1);
	/* ENOMEM is the only error on which the kernel keeps the name. */
	fuse_reply_err(req, can_be_denied(a.mode) ? ENOMEM : err);
}

static void done_lookup(struct call *c, struct result *r)
{
	if (r->err == ENOENT && r->h && c->req) {
		reply_absent(c->req, deleg_take_name(c, r, 0, false));
		return;
	}
	if (!r->err || !c->req) {
		done_entry(c, r);
		return;
	}
	reply_failed_lookup(c->req, c->inode, c->name, r->err, r->h);
}

/*
 * Answers "." and "..", which NFS servers and open_by_handle_at() look up. Returns false for other
 * names.
 */
static bool lookup_dots(fuse_req_t req, struct inode *dir, const char *name)
{
	struct call *c;

	if (strcmp(name, ".") == 0) {
		const struct mfs_attr a = inode_attr(dir);

		inode_ref_kernel(dir);
		reply_entry(req, dir, &a);
		return true;
	}
	if (strcmp(name, "..") != 0)
		return false;
	c = call_new(req, MFS_OP_PARENT, dir, 0);
	if (c)
		call_send(c, done_entry);
	return true;
}

void client_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	_cleanup_inode_ struct inode *dir = inode_get(parent);
	struct call *c;
	int err;

	if (!dir) {
		fuse_reply_err(req, ESTALE);
		return;
	}
	if (!dir->peer) {
		root_lookup(req, parent, name);
		return;
	}
	err = denied_error(req, dir);
	if (err) {
		reply_failed_lookup(req, dir, name, err, err != EHOSTUNREACH);
		return;
	}
	if (strlen(name) > MFS_NAME_MAX) {
		fuse_reply_err(req, ENAMETOOLONG);
		return;
	}
	if (lookup_dots(req, dir, name) || name_cache_answer(req, dir, name))
		return;
	if (!mfs_may_be_in(&dir->fh, name) ||
	    known_dir_rules_out(dir, name, fuse_req_ctx(req)->uid)) {
		fuse_reply_err(req, ENOENT);
		return;
	}
	c = call_new_named(req, MFS_OP_LOOKUP, dir, name, MFS_NAME_MAX);
	if (!c)
		return;
	pack_raw(&c->out, name, strlen(name));
	stat_ahead_send(c, done_lookup);
}

void client_forget_one(fuse_req_t req, fuse_ino_t ino, uint64_t n)
{
	inode_forget(ino, n);
	fuse_reply_none(req);
}

void client_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *f)
{
	for (size_t i = 0; i < count; i++)
		inode_forget(f[i].ino, f[i].nlookup);
	fuse_reply_none(req);
}
