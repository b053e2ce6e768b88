/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The FUSE operations of the sealed mount. Most find the open file that a request implies, and pass
 * both to the operation of the ordinary mount.
 */
#include "mfsfuse/client/sealed/operations.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/inodes/lock_notices.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/inotify/replayed_ops.h"
#include "mfsfuse/client/ops/data.h"
#include "mfsfuse/client/ops/init.h"
#include "mfsfuse/client/ops/readdir.h"
#include "mfsfuse/client/ops/xattr.h"
#include "mfsfuse/client/sealed/descriptions.h"
#include "mfsfuse/client/sealed/implied_files.h"
#include "mfsfuse/client/sealed/listers.h"
#include "mfsfuse/client/sealed/locks.h"
#include "mfsfuse/client/sealed/opening.h"
#include "mfsfuse/client/sealed/readers.h"
#include "mfsfuse/client/sealed/sweeper.h"
#include "mfsfuse/client/sealed/top.h"

#define NOBODY 65534

/* Returns a counted reference, or NULL unless it is the inode of a server. */
static struct inode *served_inode(fuse_ino_t ino)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);

	return i && i->peer ? steal_ptr(i) : NULL;
}

/* Names @f in @fi. If that is NULL, answers with EIO and returns false. */
static bool imply(fuse_req_t req, struct fuse_file_info *fi, const struct file *f)
{
	if (f)
		fi->fh = file_handle(f);
	else
		fuse_reply_err(req, EIO);
	return f;
}

/* ------------------------------------------------------------------ names and attributes */

static void sealed_init(void *data, struct fuse_conn_info *conn)
{
	client_init(data, conn);
	fuse_set_feature_flag(conn, FUSE_CAP_POSIX_ACL);
	fuse_unset_feature_flag(conn, FUSE_CAP_ATOMIC_O_TRUNC);
	fuse_unset_feature_flag(conn, FUSE_CAP_PASSTHROUGH);
}

static void sealed_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (parent == FUSE_ROOT_ID && !request_is_replay(req))
		top_lookup(req, name);
	else
		replay_lookup(req, parent, name);
}

/* Root needs no ACL for its own files, such as mosix-init, so its open() shows only here. */
static void sealed_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = served_inode(ino);

	if (i && !fi && fuse_req_ctx(req)->uid == 0 && reader_exists(i))
		opening_catch_up(i);
	if (!top_getattr(req, ino))
		replay_getattr(req, ino, fi);
}

/* For itself, the kernel never asks for only the size. */
static void sealed_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size)
{
	_cleanup_inode_ struct inode *i = served_inode(ino);

	if (!i || !size || strcmp(name, ACL_XATTR) != 0)
		client_getxattr(req, ino, name, size);
	else if (!denied_answer(req, ino))
		opening_answer_acl(req, i, size);
}

/* ------------------------------------------------------------------ reading */

static void sealed_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	fuse_reply_err(req, ENOSYS);
}

static struct file *reader_of(fuse_ino_t ino)
{
	_cleanup_inode_ struct inode *i = served_inode(ino);

	if (i && !reader_exists(i))
		opening_catch_up(i);
	return i ? reader_get(i) : NULL;
}

static void sealed_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = reader_of(ino);

	if (imply(req, fi, f))
		client_read(req, ino, size, off, fi);
}

static void sealed_lseek(fuse_req_t req, fuse_ino_t ino, off_t off, int whence,
			 struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = reader_of(ino);

	if (imply(req, fi, f))
		client_lseek(req, ino, off, whence, fi);
}

static void sealed_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = reader_of(ino);

	if (imply(req, fi, f))
		client_fsync(req, ino, datasync, fi);
}

/* Like imply(). A made-up directory needs no file. */
static bool imply_lister(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
			 struct file **ret_pinned)
{
	_cleanup_inode_ struct inode *dir = served_inode(ino);

	if (!dir || dir->fh.kind == MFS_FH_EMPTY)
		return true;
	if (denied_answer(req, ino))
		return false;
	*ret_pinned = lister_get(req, dir);
	return imply(req, fi, *ret_pinned);
}

static void sealed_fsyncdir(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = NULL;

	if (imply_lister(req, ino, fi, &f))
		client_fsync(req, ino, datasync, fi);
}

static void sealed_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			   struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = NULL;

	if (imply_lister(req, ino, fi, &f))
		client_readdir(req, ino, size, off, fi);
}

static void sealed_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			       struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = NULL;

	if (imply_lister(req, ino, fi, &f))
		client_readdirplus(req, ino, size, off, fi);
}

/* ------------------------------------------------------------------ writing */

/* A job writes here only if it has got that right after it came to this node. */

static bool sweep_writers(void)
{
	return implied_close_if(FILE_WRITER, NULL, NULL);
}

static struct sweeper writer_sweeper = {.sweep = sweep_writers};

/* The reader keeps the file in case it loses its name. */
static struct file *writer_of(fuse_req_t req, fuse_ino_t ino, int flags)
{
	_cleanup_pin_ struct file *reader = reader_of(ino);
	struct file *f =
		reader ? implied_new(req, reader->inode, O_WRONLY | (flags & O_APPEND), FILE_WRITER)
		       : NULL;

	if (!f)
		return NULL;
	sweeper_wake(&writer_sweeper);
	lock_notices_unsealed(f->job, f->inode);
	LOCK_SCOPE(&f->peer->lock);
	/* The kernel writes pages back without a user, and must not have root's quota for that. */
	if (!fuse_req_ctx(req)->pid)
		f->uid = f->gid = NOBODY;
	return f;
}

static void sealed_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
			 struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = writer_of(req, ino, fi->writepage ? 0 : fi->flags);

	fi->writepage = false; /* ops/shared_pages.c would use the file without a pin */
	if (imply(req, fi, f))
		client_write(req, ino, buf, size, off, fi);
}

static void sealed_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t len,
			     struct fuse_file_info *fi)
{
	_cleanup_pin_ struct file *f = writer_of(req, ino, 0);

	if (imply(req, fi, f))
		client_fallocate(req, ino, mode, off, len, fi);
}

/* ------------------------------------------------------------------ the table */

struct fuse_lowlevel_ops sealed_operations(const struct fuse_lowlevel_ops *ordinary)
{
	struct fuse_lowlevel_ops ops = *ordinary;

	ops.init = sealed_init;
	ops.lookup = sealed_lookup;
	ops.getattr = sealed_getattr;
	ops.getxattr = sealed_getxattr;
	ops.open = ops.opendir = sealed_open;
	ops.readdir = sealed_readdir;
	ops.readdirplus = sealed_readdirplus;
	ops.read = sealed_read;
	ops.lseek = sealed_lseek;
	ops.fsync = sealed_fsync;
	ops.fsyncdir = sealed_fsyncdir;
	ops.write = sealed_write;
	ops.fallocate = sealed_fallocate;
	ops.getlk = sealed_getlk;
	ops.setlk = sealed_setlk;
	ops.flock = sealed_flock;
	ops.ioctl = sealed_ioctl;
	/* libfuse answers these with ENOSYS, and the kernel then does without them. */
	ops.flush = NULL;
	ops.create = NULL;
	ops.tmpfile = NULL;
	ops.copy_file_range = NULL;
	return ops;
}

int sealed_start(int epoll_fd)
{
	int r = readers_start();

	if (r == 0)
		r = descriptions_start(epoll_fd);
	if (r == 0)
		r = listers_start();
	return r < 0 ? r : sweeper_start(&writer_sweeper);
}
