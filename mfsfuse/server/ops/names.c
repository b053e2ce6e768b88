/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations that create, remove and rename directory entries: MKNOD, MKDIR, SYMLINK,
 * LINK, UNLINK, RMDIR and RENAME. They wait for the recalls that they cause (struct
 * mutation), and recognise a resent request that a previous server has already carried out.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/files/handles.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/server/session/attributes.h"

/* Opens a directory whose entries will change, and adds it to the mutation. */
static int dir_open(struct request *rq, const struct mfs_fh *fh, struct mutation *m,
		    struct inode_fd *ret)
{
	int r = inode_fd_open_real(rq->s, fh, -EROFS, ret);

	if (r == 0)
		mutation_dir(m, ret->fd);
	return r;
}

/* Switches to the request's user and begins the mutation. All directories must be open by now. */
static int change_begin(struct request *rq, struct mutation *m)
{
	int r = request_become(rq);

	if (r < 0)
		return r;
	umask((mode_t)(rq->h.umask & 0777));
	return mutation_begin(m, rq, false);
}

static int describe_name(struct request *rq, struct reply *rp, int dir, const char *name)
{
	_cleanup_fd_ int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct mfs_attr a;
	int r;

	if (fd < 0)
		return -errno;
	r = inode_describe(rq->s, dir, fd, false, &a);
	if (r < 0)
		return r;
	exports_note_found(rq, fd, &a);
	if (rq->h.op == MFS_OP_MKDIR)
		grant_empty(rq, &a.fh, fd, rp);
	mfs_put_attr(&rp->out, &a);
	return 0;
}

/*
 * True if a resent request failed with @when. A previous server may have run it and lost the
 * reply, so the name may rightly exist, or be gone, already.
 */
static bool was_done(const struct request *rq, int error, int when)
{
	return error == when && rq->may_have_run;
}

/* True if @name has the type and owner that the request would have given it. */
static bool is_created_by_request(const struct request *rq, int dir, const char *name, mode_t type)
{
	struct stat st;

	return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && (st.st_mode & S_IFMT) == type &&
	       st.st_uid == rq->h.uid;
}

/* Begins a request whose body is a name to create in the request's directory. */
static int begin_new_name(struct request *rq, struct reply *rp, struct mutation *m,
			  struct inode_fd *ret_dir, char ret_name[MFS_NAME_MAX + 1])
{
	int r = request_name(rq, ret_name);

	if (r == 0)
		r = dir_open(rq, &rq->h.node, m, ret_dir);
	if (r < 0)
		return r;
	grant_name(rq, ret_dir->fd, ret_name, rp);
	return change_begin(rq, m);
}

int op_mknod(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	char name[MFS_NAME_MAX + 1];
	mode_t mode = (mode_t)(rq->h.a & (S_IFMT | 07777));
	int r;

	r = begin_new_name(rq, rp, &m, &dir, name);
	if (r < 0)
		return r;
	if (mknodat(dir.fd, name, mode, (dev_t)rq->h.b) < 0) {
		r = -errno;
		if (!was_done(rq, r, -EEXIST) ||
		    !is_created_by_request(rq, dir.fd, name, mode & S_IFMT))
			return r;
	}
	return describe_name(rq, rp, dir.fd, name);
}

int op_mkdir(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	char name[MFS_NAME_MAX + 1];
	int r;

	r = begin_new_name(rq, rp, &m, &dir, name);
	if (r < 0)
		return r;
	if (mkdirat(dir.fd, name, (mode_t)(rq->h.a & 07777)) < 0) {
		r = -errno;
		if (!was_done(rq, r, -EEXIST) || !is_created_by_request(rq, dir.fd, name, S_IFDIR))
			return r;
	}
	return describe_name(rq, rp, dir.fd, name);
}

/* Parses a length-prefixed name from a body that has several fields. */
static int get_name(struct unpacker *in, char ret[MFS_NAME_MAX + 1])
{
	size_t len;
	const char *s = mfs_get_string(in, &len);

	return in->failed ? -EINVAL : mfs_parse_name(s, len, ret);
}

int op_symlink(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	char name[MFS_NAME_MAX + 1], target[MFS_TARGET_MAX + 1];
	const char *s;
	size_t len;
	int r;

	r = get_name(&in, name);
	if (r < 0)
		return r;
	s = mfs_get_string(&in, &len);
	if (in.failed || memchr(s, '\0', len))
		return -EINVAL;
	if (len > MFS_TARGET_MAX)
		return -ENAMETOOLONG;
	memcpy(target, s, len);
	target[len] = '\0';
	r = dir_open(rq, &rq->h.node, &m, &dir);
	if (r < 0)
		return r;
	grant_name(rq, dir.fd, name, rp);
	r = change_begin(rq, &m);
	if (r < 0)
		return r;
	if (symlinkat(target, dir.fd, name) < 0) {
		r = -errno;
		if (!was_done(rq, r, -EEXIST) || !is_created_by_request(rq, dir.fd, name, S_IFLNK))
			return r;
	}
	return describe_name(rq, rp, dir.fd, name);
}

static bool is_same_inode(int fd, int dir, const char *name)
{
	struct stat a, b;

	return fstat(fd, &a) == 0 && fstatat(dir, name, &b, AT_SYMLINK_NOFOLLOW) == 0 &&
	       a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

int op_link(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL, node = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	_cleanup_file_ref_ struct file_ref file = {0};
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	char name[MFS_NAME_MAX + 1];
	struct mfs_fh to;
	int fd, r;

	mfs_get_fh(&in, &to);
	r = get_name(&in, name);
	if (r < 0)
		return r;
	fd = request_inode(rq, -EPERM, &file, &node);
	if (fd < 0)
		return fd;
	r = dir_open(rq, &to, &m, &dir);
	if (r < 0)
		return r;
	rp->h.b = grant_name_in(rq, &to, dir.fd, name, rp);
	r = change_begin(rq, &m);
	if (r < 0)
		return r;
	if (linkat(AT_FDCWD, fd_path(fd).s, dir.fd, name, AT_SYMLINK_FOLLOW) < 0) {
		r = -errno;
		if (!was_done(rq, r, -EEXIST) || !is_same_inode(fd, dir.fd, name))
			return r;
	}
	return describe_name(rq, rp, dir.fd, name);
}

static int remove_name(struct request *rq, struct reply *rp, int flags)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	char name[MFS_NAME_MAX + 1];
	int r;

	r = request_name(rq, name);
	if (r == 0)
		r = dir_open(rq, &rq->h.node, &m, &dir);
	if (r < 0)
		return r;
	if (flags)
		mutation_child(&m, dir.fd, name);
	else
		served_file_await_release(rq->s, &rq->h.node, dir.fd, name);
	grant_name(rq, dir.fd, name, rp);
	r = change_begin(rq, &m);
	if (r < 0)
		return r;
	r = unlinkat(dir.fd, name, flags) < 0 ? -errno : 0;
	return was_done(rq, r, -ENOENT) ? 0 : r;
}

int op_unlink(struct request *rq, struct reply *rp)
{
	return remove_name(rq, rp, 0);
}

int op_rmdir(struct request *rq, struct reply *rp)
{
	return remove_name(rq, rp, AT_REMOVEDIR);
}

int op_rename(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd from = INODE_FD_NULL, to = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	char name[MFS_NAME_MAX + 1], name2[MFS_NAME_MAX + 1];
	struct mfs_fh fh2;
	int r;

	mfs_get_fh(&in, &fh2);
	r = get_name(&in, name);
	if (r == 0)
		r = get_name(&in, name2);
	if (r < 0)
		return r;
	if (rq->h.a & ~(uint64_t)(RENAME_NOREPLACE | RENAME_EXCHANGE | RENAME_WHITEOUT))
		return -EINVAL;
	r = dir_open(rq, &rq->h.node, &m, &from);
	if (r == 0)
		r = dir_open(rq, &fh2, &m, &to);
	if (r < 0)
		return r;
	if (!(rq->h.a & (RENAME_NOREPLACE | RENAME_EXCHANGE)))
		served_file_await_release(rq->s, &fh2, to.fd, name2);
	mutation_child(&m, from.fd, name);
	mutation_child(&m, to.fd, name2);
	grant_name(rq, from.fd, name, rp);
	rp->h.a = grant_name_in(rq, &fh2, to.fd, name2, rp);
	r = change_begin(rq, &m);
	if (r < 0)
		return r;
	r = renameat2(from.fd, name, to.fd, name2, (unsigned int)rq->h.a) < 0 ? -errno : 0;
	if (was_done(rq, r, -ENOENT) && faccessat(to.fd, name2, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
		return 0;
	return r;
}
