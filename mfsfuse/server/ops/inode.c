/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations on a single inode: LOOKUP, PARENT, GETATTR, SETATTR, READLINK, ACCESS,
 * STATFS and FORGET.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/write_behind.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/files/handles.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/server/session/attributes.h"
#include "mfsfuse/server/session/fleeting_files.h"
#include "mfsfuse/server/session/pins.h"

/* ------------------------------------------------------------------ finding */

/*
 * Sets MFS_ATTR_BARRED if needed. The client's kernel opens fifos and sockets without asking the
 * server, so the lookup has to check the permissions.
 */
static int mark_if_barred(const struct request *rq, int fd, struct mfs_attr *a)
{
	int r;

	if (!S_ISFIFO(a->mode) && !S_ISSOCK(a->mode))
		return 0;
	r = request_become(rq);
	if (r == 0 && syscall(SYS_faccessat2, fd, "", R_OK | W_OK, AT_EMPTY_PATH | AT_EACCESS) < 0)
		a->flags |= MFS_ATTR_BARRED;
	return r;
}

/* Returns a descriptor if the request is about the hidden directory /@name, or else -1. */
static int open_hidden(struct request *rq, const char *name)
{
	_cleanup_fd_ int top =
		openat(server.root, name, O_PATH | O_NOFOLLOW | O_DIRECTORY | O_CLOEXEC);
	struct mfs_attr a;

	return top >= 0 && inode_describe(rq->s, server.root, top, true, &a) >= 0 &&
			       mfs_fh_equal(&a.fh, &rq->h.node)
		       ? steal_fd(&top)
		       : -1;
}

static bool is_shown_in_run(const char *name)
{
	char point[sizeof("/run/") + MFS_NAME_MAX];

	snprintf(point, sizeof(point), "/run/%s", name);
	return !strcmp(name, "lock") || !strcmp(name, "user") || mount_point_is_for_server(point);
}

/* /run and /dev look empty, but jobs need some of their entries, and reach those by name. */
static int look_up_in_hidden(struct request *rq, const char *name, struct reply *rp)
{
	_cleanup_fd_ int top = -1, fd = -1;
	struct mfs_attr a;
	bool is_shown;
	int r;

	credentials_raise();
	top = open_hidden(rq, "run");
	is_shown = top >= 0 ? is_shown_in_run(name) : !strcmp(name, "shm");
	if (top < 0)
		top = open_hidden(rq, "dev");
	if (top < 0 || !exports_can_look_up(rq, top, name))
		return -ENOENT;
	grant_name(rq, top, name, rp);
	if (!is_shown)
		return -ENOENT;
	r = request_become(rq);
	if (r < 0)
		return r;
	fd = openat(top, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 && errno != ENOENT)
		rp->h.b = 0; /* the error may pass */
	r = fd < 0 ? -ENOENT : inode_describe(rq->s, top, fd, false, &a);
	if (r == 0)
		r = S_ISDIR(a.mode) || S_ISSOCK(a.mode) ? mark_if_barred(rq, fd, &a) : -ENOENT;
	if (r == 0)
		mfs_put_attr(&rp->out, &a);
	return r;
}

/*
 * Returns an O_PATH descriptor or a negative errno. Starts the automounter for a directory: the
 * kernel does so only with O_DIRECTORY, and never for a path that begins at a descriptor.
 */
static int open_entry(int dir, const char *name)
{
	int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct statx st;

	/* Only file systems without a disk have such directories. */
	if (fd >= 0 && statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
	    S_ISDIR(st.stx_mode) && st.stx_dev_major == 0) {
		close(fd);
		fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_DIRECTORY | O_CLOEXEC);
		if (fd < 0 && errno == ENOTDIR) /* replaced meanwhile */
			fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	}
	return fd < 0 ? -errno : fd;
}

int op_lookup(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	_cleanup_fd_ int fd = -1;
	char name[MFS_NAME_MAX + 1];
	struct mfs_attr a;
	int r;

	r = request_name(rq, name);
	if (r < 0)
		return r;
	if (rq->h.node.kind == MFS_FH_EMPTY)
		return rq->h.node.type ? -ELOOP : look_up_in_hidden(rq, name, rp);
	r = inode_fd_open(rq->s, &rq->h.node, &dir);
	if (r < 0)
		return r;
	grant_name(rq, dir.fd, name, rp);
	r = request_become(rq);
	if (r < 0)
		return r;
	fd = open_entry(dir.fd, name);
	if (fd < 0)
		return fd;
	r = inode_describe(rq->s, dir.fd, fd, name_is_hidden(&rq->h.node, name), &a);
	if (r == 0 && S_ISREG(a.mode) && behind_flush_others(rq, fd))
		r = inode_describe(rq->s, dir.fd, fd, false, &a);
	if (r == 0)
		grant_review_name(fd, &a, rp);
	if (r == 0 && S_ISDIR(a.mode))
		grant_attr_known(rq, &a, rp);
	if (r == 0 && grant_stat(rq, fd, &a, rp))
		rp->h.b |= MFS_GRANT_STAT;
	if (r == 0 && !S_ISDIR(a.mode))
		fleeting_keep(rq->s, fd, &a);
	if (r == 0)
		exports_note_found(rq, fd, &a);
	if (r == 0)
		r = mark_if_barred(rq, fd, &a);
	if (r == 0)
		mfs_put_attr(&rp->out, &a);
	return r;
}

static bool is_run(int fd)
{
	struct stat run, st;

	credentials_raise();
	return fstatat(server.root, "run", &run, AT_SYMLINK_NOFOLLOW) == 0 && fstat(fd, &st) == 0 &&
	       run.st_dev == st.st_dev && run.st_ino == st.st_ino;
}

/* The root's parent is the root: there is nothing above "/". */
int op_parent(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	_cleanup_fd_ int fd = -1;
	struct mfs_attr a;
	int r;

	r = inode_fd_open_real(rq->s, &rq->h.node, -ESTALE, &dir);
	if (r < 0)
		return r;
	r = request_become(rq);
	if (r < 0)
		return r;
	fd = openat(dir.fd, "..", O_PATH | O_NOFOLLOW | O_CLOEXEC | O_DIRECTORY);
	if (fd < 0)
		return -errno;
	r = inode_describe(rq->s, dir.fd, fd, is_run(fd), &a);
	if (r == 0)
		mfs_put_attr(&rp->out, &a);
	return r;
}

/* ------------------------------------------------------------------ attributes */

int op_getattr(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	_cleanup_file_ref_ struct file_ref file = {0};
	struct mfs_attr a;
	int fd, r;

	if (rq->h.node.kind == MFS_FH_EMPTY) {
		inode_stat_empty(&rq->h.node, &a);
		mfs_put_attr(&rp->out, &a);
		return 0;
	}
	fd = request_inode(rq, -EROFS, &file, &node);
	if (fd < 0)
		return fd;
	if (!file.f) {
		behind_flush_others(rq, fd);
		grant_attr(rq, fd, rp);
	}
	(void)mirror_renew(rq, rp);
	r = inode_stat(fd, &a);
	if (r < 0)
		return r;
	a.fh = rq->h.node;
	if (!file.f && grant_stat(rq, fd, &a, rp))
		rp->h.b |= MFS_GRANT_STAT;
	mfs_put_attr(&rp->out, &a);
	return 0;
}

static int set_size(int fd, const struct file_ref *file, uint64_t size)
{
	if (size > INT64_MAX)
		return -EINVAL;
	if (file->f && (file->f->flags & O_ACCMODE) != O_RDONLY)
		return ftruncate(fd, (off_t)size) < 0 ? -errno : 0;
	return truncate(fd_path(fd).s, (off_t)size) < 0 ? -errno : 0;
}

static struct timespec setattr_time(const struct mfs_setattr *s, bool mtime)
{
	uint32_t set = mtime ? MFS_SET_MTIME : MFS_SET_ATIME;
	uint32_t now = mtime ? MFS_SET_MTIME_NOW : MFS_SET_ATIME_NOW;

	if (s->valid & now)
		return (struct timespec){.tv_nsec = UTIME_NOW};
	if (!(s->valid & set))
		return (struct timespec){.tv_nsec = UTIME_OMIT};
	return (struct timespec){
		.tv_sec = mtime ? s->mtime : s->atime,
		.tv_nsec = mtime ? s->mtime_ns : s->atime_ns,
	};
}

static int set_times(int fd, const struct mfs_setattr *s)
{
	const struct timespec t[2] = {setattr_time(s, false), setattr_time(s, true)};

	return utimensat(fd, "", t, AT_EMPTY_PATH) < 0 ? -errno : 0;
}

static int set_owner(int fd, const struct mfs_setattr *s)
{
	uid_t uid = s->valid & MFS_SET_UID ? s->uid : (uid_t)-1;
	gid_t gid = s->valid & MFS_SET_GID ? s->gid : (gid_t)-1;

	return fchownat(fd, "", uid, gid, AT_EMPTY_PATH) < 0 ? -errno : 0;
}

/*
 * The client's kernel sends no attribute in two cases: for chown(path, -1, -1), and before it
 * writes to a set-id program. Both drop the set-id bits. In the second case the writer need not be
 * the owner; then this fails with EPERM, and the following write drops the bits.
 */
static int drop_set_id(int fd)
{
	const int r = set_owner(fd, &(struct mfs_setattr){.valid = 0});

	return r == -EPERM ? 0 : r;
}

#define SET_OWNER (MFS_SET_UID | MFS_SET_GID)
#define SET_TIMES (MFS_SET_ATIME | MFS_SET_MTIME | MFS_SET_ATIME_NOW | MFS_SET_MTIME_NOW)

static int apply_setattr(int fd, const struct file_ref *file, const struct mfs_setattr *s)
{
	int r = 0;

	if (!s->valid)
		return drop_set_id(fd);
	if (s->valid & MFS_SET_SIZE)
		r = set_size(fd, file, s->size);
	if (r == 0 && s->valid & SET_OWNER)
		r = set_owner(fd, s);
	if (r == 0 && s->valid & MFS_SET_MODE)
		r = fchmodat(AT_FDCWD, fd_path(fd).s, s->mode & 07777, 0) < 0 ? -errno : 0;
	if (r == 0 && s->valid & SET_TIMES)
		r = set_times(fd, s);
	return r;
}

int op_setattr(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	_cleanup_file_ref_ struct file_ref file = {0};
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	_cleanup_mutation_ struct mutation m = {.begun = false};
	struct mfs_setattr s;
	int fd, r;

	mfs_get_setattr(&in, &s);
	if (in.failed || s.atime_ns > 999999999 || s.mtime_ns > 999999999)
		return -EINVAL;
	fd = request_inode(rq, -EROFS, &file, &node);
	if (fd < 0)
		return fd;
	if (s.valid & MFS_SET_SIZE && program_is_running(rq->s, fd))
		return -ETXTBSY;
	behind_flush_others(rq, fd);
	m.is_mirrored = mirror_renew(rq, rp);
	r = request_become(rq);
	if (r < 0)
		return r;
	m.times_only = s.valid && !(s.valid & ~(uint32_t)SET_TIMES);
	mutation_begin_inode(&m, rq, fd);
	r = apply_setattr(fd, &file, &s);
	return r < 0 ? r : request_put_attr(rq, fd, rp);
}

/* ------------------------------------------------------------------ other operations */

int op_readlink(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	char target[MFS_TARGET_MAX + 1];
	ssize_t n;
	int r;

	r = inode_fd_open_real(rq->s, &rq->h.node, -EINVAL, &node);
	if (r < 0)
		return r;
	n = readlinkat(node.fd, "", target, sizeof(target));
	if (n < 0)
		return errno == ENOENT ? -EINVAL : -errno;
	pack_raw(&rp->out, target, (size_t)n);
	return 0;
}

int op_access(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	int mask = (int)(rq->h.a & 7);
	int r;

	r = inode_fd_open(rq->s, &rq->h.node, &node);
	if (r < 0)
		return r;
	if (node.fd < 0)
		return mask & W_OK ? -EROFS : 0;
	r = request_become(rq);
	if (r < 0)
		return r;
	/* Without AT_EACCESS the kernel would check the server's real uid. */
	if (syscall(SYS_faccessat2, node.fd, "", mask, AT_EMPTY_PATH | AT_EACCESS) < 0)
		return -errno;
	/* With these the client can answer the next chdir() of the owner. */
	grant_attr(rq, node.fd, rp);
	return rp->h.b ? request_put_attr(rq, node.fd, rp) : 0;
}

int op_statfs(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	struct statvfs v;
	int r;

	r = inode_fd_open(rq->s, &rq->h.node, &node);
	if (r < 0)
		return r;
	if (fstatvfs(node.fd < 0 ? server.root : node.fd, &v) < 0)
		return -errno;
	mfs_put_statfs(&rp->out, &(struct mfs_statfs){
					 .bsize = v.f_bsize,
					 .frsize = v.f_frsize,
					 .blocks = v.f_blocks,
					 .bfree = v.f_bfree,
					 .bavail = v.f_bavail,
					 .files = v.f_files,
					 .ffree = v.f_ffree,
					 .favail = v.f_favail,
					 .namemax = v.f_namemax,
					 .flag = v.f_flag,
				 });
	return 0;
}

int op_forget(struct request *rq, struct reply *rp)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};

	while (in.len && !in.failed) {
		struct mfs_fh fh;

		mfs_get_fh(&in, &fh);
		if (!in.failed)
			pin_forget(rq->s, &fh);
	}
	return 0;
}
