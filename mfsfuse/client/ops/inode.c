/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations of mosix-mfs on one inode: lookup, getattr, setattr, access, statfs.
 *
 * By default names and attributes have a timeout of 0, so every step of a path goes to the server,
 * which checks it for the caller. If the server has delegated them, the kernel caches them or we
 * answer. The kernel caches names only in directories that everybody may search.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/mfs/job_marks.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/cache/known_directories.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/ops/operations.h"
#include "mfsfuse/client/ops/own_files.h"
#include "mfsfuse/client/ops/stat_ahead.h"
#include "mfsfuse/client/sealed/opening.h"
#include "mfsfuse/client/write_back/job_logs.h"

/* The timeout for the few directories that are always empty. */
#define FIXED_SECONDS 3600.0

/* ------------------------------------------------------------------ answers */

struct fuse_entry_param entry_of(struct inode *i, const struct mfs_attr *a, double entry_seconds,
				 double attr_seconds)
{
	const bool ask = denied_any(i);
	struct fuse_entry_param e = {
		.ino = i->id,
		.generation = 1,
		.entry_timeout = ask ? 0.0 : entry_seconds,
		.attr_timeout = ask ? 0.0 : opening_limit_seconds(i, attr_seconds),
	};

	attr_to_stat(a, &e.attr);
	kernel_size_lower(i, a->size);
	/* The kernel reads a cached link for anybody, so only its lookup can refuse a user. */
	if (S_ISLNK(a->mode) && !deleg_may_reach(i))
		e.entry_timeout = 0.0;
	if (a->flags & MFS_ATTR_FIXED)
		e.entry_timeout = e.attr_timeout = FIXED_SECONDS;
	return e;
}

void reply_entry_cached(fuse_req_t req, struct inode *i, const struct mfs_attr *a,
			double entry_seconds, double attr_seconds)
{
	const struct fuse_entry_param e = entry_of(i, a, entry_seconds, attr_seconds);

	if (fuse_reply_entry(req, &e) == -ENOENT)
		inode_forget(i->id, 1); /* the kernel did not take the reference */
}

void reply_absent(fuse_req_t req, double seconds)
{
	if (seconds > 0)
		fuse_reply_entry(req, &(struct fuse_entry_param){.entry_timeout = seconds});
	else
		fuse_reply_err(req, ENOENT);
}

void reply_entry(fuse_req_t req, struct inode *i, const struct mfs_attr *a)
{
	reply_entry_cached(req, i, a, 0.0, 0.0);
}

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
		S_ISFIFO(a->mode) && c->req ? usage_job_of(fuse_req_ctx(c->req)->pid) : 0;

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
	if (!c->req) {
		inode_forget(i->id, 1);
		return;
	}
	if (!S_ISDIR(a.mode))
		stat_ahead_count(c->inode);
	denied_remove(c->h.uid, i);
	i->rec->finder = c->h.uid + 1;
	seconds = name_seconds(c, r, &a, i->id, known && c->h.op == MFS_OP_LOOKUP);
	if (deleg_granted(r, i, MFS_GRANT_EMPTY))
		known_dir_begin(i, c->h.uid);
	reply_entry_cached(c->req, i, &a, seconds, deleg_attr_seconds(c, r, i, &a));
}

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

	if (is_stat && !c->inode->has_pages) {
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
	peer_work(c->peer, TASK_SIZES, &s->task);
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
		!(c->h.op == MFS_OP_SETATTR && c->inode->has_pages);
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
			   opening_limit_seconds(c->inode, deleg_attr_seconds(c, r, c->inode, &a)));
}

/* ------------------------------------------------------------------ lookup */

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
	_cleanup_log_ struct job_log *log = NULL;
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
	log = job_log_of_caller(req, dir->peer);
	if ((dir->fh.kind == MFS_FH_EMPTY && !dir->fh.type && !mfs_may_be_in_empty(name)) ||
	    known_dir_rules_out(dir, name, fuse_req_ctx(req)->uid, log)) {
		fuse_reply_err(req, ENOENT);
		return;
	}
	c = call_new_named(req, MFS_OP_LOOKUP, dir, name, MFS_NAME_MAX);
	if (!c)
		return;
	pack_raw(&c->out, name, strlen(name));
	if (log)
		c->h.flags |= MFS_FLAG_HAS_LOG;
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
	if (!r->err && c->req && c->inode->write_grant.failed && request_is_from_criu(c->req))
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
	reply_attr(req, &a, opening_limit_seconds(i, seconds));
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
	if (!own_file_setattr(c, &s))
		call_send(c, done_attr);
}

/* ------------------------------------------------------------------ the rest */

static void done_access(struct call *c, struct result *r)
{
	struct mfs_attr a;

	if (deleg_granted(r, c->inode, MFS_GRANT_ATTR) && result_attr(c, r, &a))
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
	if (dir_is_writable(c) && (!(mask & R_OK) || deleg_may_access(i, c->h.uid, R_OK)))
		call_refuse(c, 0);
	else
		call_send(c, done_access);
}

/* Repeats a call about a deleted inode for its directory or, if that is gone too, for "/". */
static bool ask_again_above(struct call *c)
{
	const struct mfs_fh own = inode_handle(c->inode);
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
