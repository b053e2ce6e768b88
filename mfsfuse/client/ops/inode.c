/* SPDX-License-Identifier: GPL-2.0-or-later */
/* FUSE operations of mosix-mfs on one inode: getattr, setattr, access and statfs. */
#include "mfsfuse/client/ops/inode.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/ops/root.h"

/* ------------------------------------------------------------------ answers */

/*
 * Answers with a shifted mtime, to make the kernel drop pages whose validity the real mtime cannot
 * prove. A notification would not do: it would wait for pages that the kernel writes back only
 * after this answer (to a truncation), and would make the kernel ignore the size in the answer.
 */
static void reply_shifted(fuse_req_t req, struct inode *i, const struct mfs_attr *a)
{
	struct stat st;

	attr_to_stat(a, &st);
	inode_shift_time(i, &st);
	fuse_reply_attr(req, &st, 0.0);
}

static void reply_attr(fuse_req_t req, const struct mfs_attr *a, double seconds)
{
	struct stat st;

	attr_to_stat(a, &st);
	fuse_reply_attr(req, &st, seconds);
}

struct delayed_stat {
	struct task task;
	fuse_req_t req;
	struct inode *inode;
	struct mfs_attr attr;
};

static void finish_stat(struct task *task)
{
	struct delayed_stat *s = (struct delayed_stat *)task;

	if (kernel_size_stat(s->inode))
		reply_attr(s->req, &s->attr, 0.0);
	else
		reply_shifted(s->req, s->inode, &s->attr);
	inode_put(s->inode);
	free(s);
}

static bool is_own_thread(pid_t tid)
{
	return tgkill(getpid(), tid, 0) == 0;
}

/*
 * Only a read names its file. A program's stat(2) must show the true mtime, and yet make the kernel
 * drop its pages, because sendfile(2) does not ask. So it waits for a stat(2) of our own, which
 * gets the shifted mtime.
 */
static void reply_doubtful(struct call *c, const struct mfs_attr *a)
{
	const bool is_stat = c->h.op == MFS_OP_GETATTR && !c->h.file;
	struct delayed_stat *s;

	if (is_stat && !inode_may_have_pages(c->inode)) {
		reply_attr(c->req, a, 0.0);
		return;
	}
	s = is_stat && !is_own_thread(c->pid) ? malloc(sizeof(*s)) : NULL;
	if (!s) {
		reply_shifted(c->req, c->inode, a);
		return;
	}
	inode_doubt_pages(c->inode);
	inode_ref(c->inode);
	*s = (struct delayed_stat){.task.run = finish_stat, .inode = c->inode, .attr = *a};
	s->req = steal_ptr(c->req);
	peer_work(c->peer, TASK_SIZES, c->h.uid, &s->task);
}

void done_attr(struct call *c, struct result *r)
{
	struct mfs_attr a;
	bool valid;

	if (!result_attr(c, r, &a)) {
		done_err(c, r);
		return;
	}
	/* The kernel takes the times from the answer to a SETATTR, but keeps its pages. */
	valid = inode_update(c->inode, &a, false) &&
		!(c->h.op == MFS_OP_SETATTR && inode_may_have_pages(c->inode));
	if (!c->req)
		return;
	/* Only a read names its file, so no stat(2) sees this shifted mtime. */
	if (c->h.op == MFS_OP_GETATTR && c->h.file && inode_take_new_ctime(c->inode))
		valid = false;
	kernel_size_lower(c->inode, a.size);
	if (a.flags & MFS_ATTR_FIXED)
		reply_attr(c->req, &a, FIXED_SECONDS);
	else if (!valid && S_ISREG(a.mode))
		reply_doubtful(c, &a);
	else if (c->h.op == MFS_OP_SETATTR) /* Linux 6.12 may apply this answer after a recall */
		reply_attr(c->req, &a, 0.0);
	else
		reply_attr(c->req, &a,
			   entry_limit_seconds(c->inode, deleg_attr_seconds(c, r, c->inode, &a)));
}

/* ------------------------------------------------------------------ attributes */

/*
 * The kernel opens fifos, sockets and O_PATH descriptors without telling us, so nothing keeps their
 * inodes at the server. Once those are deleted, fstat(2) gets the attributes as last seen.
 */
static void reply_attr_or_deleted(struct call *c, struct result *r)
{
	struct mfs_attr a;

	if (r->err != ESTALE || !c->req || c->h.file || !inode_deleted_attr(c->inode, &a)) {
		done_attr(c, r);
		return;
	}
	reply_attr(c->req, &a, 0.0);
}

static void done_getattr(struct call *c, struct result *r)
{
	struct call *again;
	uint64_t hint;

	/* "ls -l" of all nodes must not fail because one is unreachable. */
	if (r->err == EHOSTUNREACH && !r->h && c->req && c->inode->fh.kind == MFS_FH_ROOT) {
		struct mfs_attr a = inode_attr(c->inode);

		reply_attr(c->req, &a, 0.0);
		return;
	}
	/* A job must not move away from an unreported write error; EIO makes criu give up. */
	if (!r->err && c->req && c->inode->has_write_error && request_is_from_criu(c->req))
		r->err = EIO;
	/* The file has lost its name but may still be open: retry through an open file. */
	hint = r->err == ESTALE && c->req && !c->h.file ? file_hint(c->inode) : 0;
	again = hint ? call_again(c) : NULL;
	if (!again) {
		reply_attr_or_deleted(c, r);
		return;
	}
	again->h.file = hint;
	call_send(again, done_attr);
}

static bool answer_cached_attr(fuse_req_t req, struct inode *i)
{
	struct mfs_attr a;
	const double seconds = i->peer ? deleg_attr(i, &a) : 0.0;

	if (seconds <= 0)
		return false;
	kernel_size_lower(i, a.size);
	reply_attr(req, &a, entry_limit_seconds(i, seconds));
	return true;
}

void client_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = NULL;
	const struct file *f = file_of(fi);
	struct call *c;

	if (root_getattr(req, ino) || (!f && denied_answer_unless_open(req, ino)))
		return;
	i = inode_get(ino);
	if (!i) {
		fuse_reply_err(req, ESTALE);
		return;
	}
	if (answer_cached_attr(req, i))
		return;
	c = call_new(req, MFS_OP_GETATTR, i, 0);
	if (!c)
		return;
	if (f && !f->dir)
		c->h.file = f->id;
	call_send(c, done_getattr);
}

static uint32_t setattr_mask(int to_set)
{
	static const struct {
		int fuse;
		uint32_t mfs;
	} map[] = {
		{FUSE_SET_ATTR_MODE, MFS_SET_MODE},
		{FUSE_SET_ATTR_UID, MFS_SET_UID},
		{FUSE_SET_ATTR_GID, MFS_SET_GID},
		{FUSE_SET_ATTR_SIZE, MFS_SET_SIZE},
		{FUSE_SET_ATTR_ATIME, MFS_SET_ATIME},
		{FUSE_SET_ATTR_MTIME, MFS_SET_MTIME},
		{FUSE_SET_ATTR_ATIME_NOW, MFS_SET_ATIME_NOW},
		{FUSE_SET_ATTR_MTIME_NOW, MFS_SET_MTIME_NOW},
	};
	uint32_t valid = 0;

	for (size_t i = 0; i < ARRAY_SIZE(map); i++) {
		if (to_set & map[i].fuse)
			valid |= map[i].mfs;
	}
	return valid;
}

void client_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int to_set,
		    struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	const struct file *f = file_of(fi);
	struct mfs_setattr s;
	struct call *c;

	if (!i || !i->peer) {
		fuse_reply_err(req, i ? EROFS : ESTALE);
		return;
	}
	if (!f && denied_answer_unless_open(req, ino))
		return;
	c = call_new(req, MFS_OP_SETATTR, i, MFS_SETATTR_ROOM);
	if (!c)
		return;
	if (f && !f->dir)
		c->h.file = f->id;
	if (to_set & FUSE_SET_ATTR_SIZE)
		inode_changed(i);
	s = (struct mfs_setattr){
		.valid = setattr_mask(to_set),
		.mode = st->st_mode,
		.uid = st->st_uid,
		.gid = st->st_gid,
		.size = (uint64_t)st->st_size,
		.atime = st->st_atim.tv_sec,
		.mtime = st->st_mtim.tv_sec,
		.atime_ns = (uint32_t)st->st_atim.tv_nsec,
		.mtime_ns = (uint32_t)st->st_mtim.tv_nsec,
	};
	mfs_put_setattr(&c->out, &s);
	call_send(c, done_attr);
}

/* ------------------------------------------------------------------ the rest */

static void done_access(struct call *c, struct result *r)
{
	struct mfs_attr a;

	if (grants_cover_dir_attr(&c->inode->grants, result_grants(c, r)) && result_attr(c, r, &a))
		(void)deleg_attr_seconds(c, r, c->inode, &a);
	done_err(c, r);
}

void client_access(fuse_req_t req, fuse_ino_t ino, int mask)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct call *c;

	if (!i || !i->peer) {
		fuse_reply_err(req, !i ? ESTALE : mask & 2 ? EROFS : 0);
		return;
	}
	if (denied_answer(req, ino))
		return;
	if (deleg_may_access(i, fuse_req_ctx(req)->uid, mask)) {
		fuse_reply_err(req, 0);
		return;
	}
	c = call_new(req, MFS_OP_ACCESS, i, 0);
	if (!c)
		return;
	c->h.a = (uint64_t)(mask & 7);
	call_send(c, done_access);
}

/* Repeats a call about a deleted inode for its directory or, if that is gone too, for "/". */
static bool ask_again_above(struct call *c)
{
	const struct mfs_fh own = c->inode->fh;
	_cleanup_inode_ struct inode *dir =
		mfs_fh_equal(&c->h.node, &own) ? inode_parent(c->inode) : NULL;
	struct call *again = c->h.node.kind == MFS_FH_ROOT ? NULL : call_again(c);

	if (!again)
		return false;
	again->h.node = dir && dir != c->inode ? dir->fh : (struct mfs_fh){.kind = MFS_FH_ROOT};
	again->stale_retried = true;
	call_send(again, c->done);
	return true;
}

static void done_statfs(struct call *c, struct result *r)
{
	struct mfs_statfs s;

	if (r->err == ESTALE && c->req && ask_again_above(c))
		return;
	if (r->err == 0) {
		mfs_get_statfs(&r->in, &s);
		if (r->in.failed)
			r->err = EIO;
	}
	if (r->err || !c->req) {
		done_err(c, r);
		return;
	}
	fuse_reply_statfs(c->req, &(struct statvfs){
					  .f_bsize = s.bsize,
					  .f_frsize = s.frsize,
					  .f_blocks = s.blocks,
					  .f_bfree = s.bfree,
					  .f_bavail = s.bavail,
					  .f_files = s.files,
					  .f_ffree = s.ffree,
					  .f_favail = s.favail,
					  .f_namemax = s.namemax,
					  .f_flag = s.flag,
				  });
}

void client_statfs(fuse_req_t req, fuse_ino_t ino)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct call *c;

	if (!i || !i->peer) {
		if (i)
			fuse_reply_statfs(req, &(struct statvfs){.f_namemax = 255});
		else
			fuse_reply_err(req, ESTALE);
		return;
	}
	c = call_new(req, MFS_OP_STATFS, i, 0);
	if (c)
		call_send(c, done_statfs);
}
