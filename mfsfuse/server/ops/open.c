/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations that open, create and release files and directories. They also decide
 * whether the client may map the file (writers.h). An open recalls other clients' conflicting
 * grants, and its reply may carry the contents of a small file.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/write_behind.h"
#include "mfsfuse/server/files/handles.h"
#include "mfsfuse/server/locks/owners.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/server/session/attributes.h"
#include "mfsfuse/server/sharing/lone_mappers.h"
#include "mfsfuse/server/sharing/mappers.h"

/* O_DIRECT is left out: its alignment rules concern the program's buffer, not the server's. */
#define OPEN_FLAGS (O_ACCMODE | O_APPEND | O_TRUNC | O_SYNC | O_DSYNC | O_NOATIME)
#define BLOCKING_OPENS_MAX 8u
#define LEASE_PAUSE_MAX_US 256000u

static int open_flags(uint64_t a)
{
	int flags = (int)(a & OPEN_FLAGS) | O_NOCTTY;

	/*
	 * The fourth access mode needs both permissions but allows neither reads nor writes; the
	 * client's kernel enforces that.
	 */
	if ((flags & O_ACCMODE) == O_ACCMODE)
		flags = (flags & ~O_ACCMODE) | O_RDWR;
	return flags;
}

/* The client's kernel handles pipes and sockets itself, and a device would be this node's. */
static int check_regular_file(int fd)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return -errno;
	if (S_ISDIR(st.st_mode))
		return -EISDIR;
	if (S_ISLNK(st.st_mode))
		return -ELOOP;
	return S_ISREG(st.st_mode) ? 0 : -ENXIO;
}

/*
 * Linux may wake an open that waits for a lease at every tick, and hundreds of those would starve
 * all other requests. So only a few opens may wait there, and the rest try again at a slower pace.
 */
static int open_past_lease(int fd, int flags)
{
	static atomic_uint blocking;

	for (useconds_t pause = 1000;; pause = MIN(2 * pause, LEASE_PAUSE_MAX_US)) {
		const bool may_block = blocking++ < BLOCKING_OPENS_MAX;
		_cleanup_fd_ int file = reopen_fd(fd, may_block ? flags : flags | O_NONBLOCK);

		blocking--;
		if (may_block || (file < 0 && file != -EAGAIN))
			return steal_fd(&file);
		if (file >= 0)
			return fcntl(file, F_SETFL, flags) < 0 ? -errno : steal_fd(&file);
		usleep(pause);
	}
}

/*
 * Opens a program for execution. That needs read permission too: the user can read the program from
 * the process's memory, which a kernel prevents only on its own file systems.
 */
static int open_to_execute(int fd)
{
	struct statvfs v;

	if (fstatvfs(fd, &v) < 0)
		return -errno;
	if (v.f_flag & ST_NOEXEC)
		return -EACCES;
	if (syscall(SYS_faccessat2, fd, "", R_OK | X_OK, AT_EMPTY_PATH | AT_EACCESS) < 0)
		return -errno;
	credentials_raise();
	return open_past_lease(fd, O_RDONLY | O_NOCTTY);
}

static int check_not_running(const struct request *rq, int fd, int flags)
{
	return flags & (O_ACCMODE | O_TRUNC) && program_is_running(rq->s, fd) ? -ETXTBSY : 0;
}

/* ------------------------------------------------------------------ mapping checks */

/*
 * True if it is worth waiting for the opener's first lock. SQLite, whose programs share memory
 * under locks, opens files without these flags.
 */
static bool is_lock_likely(int flags)
{
	return !(flags & (O_APPEND | O_TRUNC));
}

static bool needs_map_check(const struct request *rq, int flags)
{
	return (rq->h.c == MFS_MAP_REFUSABLE || rq->h.c == MFS_MAP_UNREFUSABLE) &&
	       (flags & O_ACCMODE) == O_RDWR;
}

/*
 * True if the request needs a mapping check and a local process writes the file without locks. Call
 * this before the open, which makes the server a writer too.
 */
static bool check_local_writers(const struct request *rq, int fd, int flags)
{
	if (!needs_map_check(rq, flags))
		return false;
	credentials_raise();
	return writers_are_local(rq->s, fd, is_lock_likely(flags));
}

/*
 * Registers the client as a writer and puts the result of the mapping check in the reply. @others
 * is the result of check_local_writers().
 */
static struct writer *begin_writing(const struct request *rq, int fd, int flags, bool others,
				    struct reply *rp)
{
	struct writer *w = writer_new(rq->s, rq->h.home ? 0 : rq->h.err, fd, flags);

	if (w)
		lone_mapper_end(rq->s, fd);
	if (w && needs_map_check(rq, flags))
		rp->h.a = others || writer_check_conflict(w, is_lock_likely(flags));
	return w;
}

static bool may_map(const struct request *rq, const struct reply *rp)
{
	return rq->h.c == MFS_MAP_UNREFUSABLE || (rq->h.c != MFS_MAP_REFUSED && !rp->h.a);
}

/*
 * True if the open must fail: the client cannot refuse mappings, and another node has the file
 * mapped. An open that has already truncated the file must not fail.
 */
static bool is_mapped_elsewhere(const struct request *rq, const struct reply *rp, int fd)
{
	if (rq->h.c != MFS_MAP_UNREFUSABLE || !rp->h.a || rq->h.a & O_TRUNC)
		return false;
	credentials_raise();
	return mappers_exist(rq->s, &rq->h.node, fd);
}

/* ------------------------------------------------------------------ operations */

/*
 * Appends the contents of a small file to the reply. The attributes were read first, so the client
 * detects any later change by them.
 */
static void put_first_bytes(const struct request *rq, int fd, struct reply *rp)
{
	struct stat st;

	if (!(rq->h.flags & MFS_FLAG_FIRST_BYTES) || fstat(fd, &st) < 0 || st.st_size <= 0 ||
	    st.st_size > MFS_FIRST_BYTES_MAX)
		return;
	if (rq->h.node.kind == MFS_FH_HANDLE)
		file_await_writes(fd);
	if (pread(fd, rp->out.data + rp->out.len, (size_t)st.st_size, 0) == st.st_size)
		rp->out.len += (size_t)st.st_size;
}

/* Recalls the grants of other clients that conflict with this open. */
static void recall_for_open(const struct request *rq, int fd, const struct writer *writer)
{
	if (writer)
		deleg_begin_writing(rq, fd);
	else
		behind_flush_others(rq, fd);
}

int op_open(struct request *rq, struct reply *rp)
{
	_cleanup_writer_ struct writer *writer = NULL;
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	_cleanup_fd_ int fd = -1;
	int flags = open_flags(rq->h.a), r;
	bool others;

	r = inode_fd_open_real(rq->s, &rq->h.node, -EISDIR, &node);
	if (r < 0)
		return r;
	r = check_regular_file(node.fd);
	if (r == 0)
		r = check_not_running(rq, node.fd, flags);
	if (r < 0)
		return r;
	behind_flush_others(rq, node.fd);
	m.is_mirrored = mirror_renew(rq, rp);
	others = check_local_writers(rq, node.fd, flags);
	r = request_become(rq);
	if (r < 0)
		return r;
	if (flags & O_TRUNC)
		mutation_begin_inode(&m, rq, node.fd);
	fd = rq->h.a & FMODE_EXEC ? open_to_execute(node.fd) : open_past_lease(node.fd, flags);
	if (fd < 0)
		return fd;
	if ((flags & (O_ACCMODE | O_TRUNC)) == O_RDONLY)
		grant_file(rq, fd, rp);
	mutation_end(&m);
	writer = begin_writing(rq, fd, flags, others, rp);
	recall_for_open(rq, fd, writer);
	r = is_mapped_elsewhere(rq, rp, fd) ? -EBUSY : request_put_attr(rq, fd, rp);
	if (r < 0)
		return r;
	put_first_bytes(rq, fd, rp);
	return served_file_add(rq->s, rq->h.file, &rq->h.node,
			       &(struct new_file){steal_fd(&fd), flags, steal_ptr(writer),
						  may_map(rq, rp), rp->h.b, 0, rq->h.uid});
}

static int add_open_file(struct request *rq, int fd, int flags)
{
	struct writer *writer = writer_new(rq->s, 0, fd, flags);

	if (writer)
		lone_mapper_end(rq->s, fd);
	recall_for_open(rq, fd, writer);
	return served_file_add(rq->s, rq->h.file, &rq->h.node,
			       &(struct new_file){fd, flags, writer, rq->h.c != MFS_MAP_REFUSED, 0,
						  (uint32_t)rq->h.b, rq->h.uid});
}

/*
 * The first open checked the permissions; the file's mode may have changed since. Only the exports
 * are checked again (exports.c).
 */
int op_reopen(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	struct stat st;
	int flags = open_flags(rq->h.a & ~(uint64_t)O_TRUNC);
	int fd, r;

	/* The client may have opened the file under a delegation, and it may be unlinked by now. */
	fd = (flags & O_ACCMODE) == O_RDONLY ? deleg_reopen(rq->s, &rq->h.node) : -ESTALE;
	if (fd >= 0)
		return add_open_file(rq, fd, flags);
	r = inode_fd_open_real(rq->s, &rq->h.node, -ESTALE, &node);
	if (r < 0)
		return r;
	if (fstat(node.fd, &st) < 0)
		return -errno;
	if (S_ISDIR(st.st_mode))
		flags = O_RDONLY | O_DIRECTORY;
	else if (!S_ISREG(st.st_mode))
		return -ESTALE;
	fd = reopen_fd(node.fd, flags);
	if (fd < 0)
		return fd;
	return add_open_file(rq, fd, flags);
}

struct creation {
	struct request *rq;
	struct mutation m;
	int flags;
	bool has_local_writers; /* see check_local_writers() */
	bool existed;
};

/*
 * Opens a name that already exists, like any other file. If it is not a regular file, it appeared
 * after the client's lookup; ESTALE makes the client's kernel look again.
 */
static int open_existing(struct creation *c, int dir, const char *name)
{
	_cleanup_fd_ int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	int r;

	if (fd < 0)
		return -errno;
	if (check_regular_file(fd) < 0)
		return -ESTALE;
	r = check_not_running(c->rq, fd, c->flags);
	if (r < 0)
		return r;
	/* No name changes, so other mutations need not wait while this open blocks. */
	if (!(c->flags & O_TRUNC))
		mutation_end(&c->m);
	if (c->flags & O_TRUNC)
		behind_flush_others(c->rq, fd);
	c->existed = true;
	c->has_local_writers = check_local_writers(c->rq, fd, c->flags);
	r = request_become(c->rq);
	return r < 0 ? r : open_past_lease(fd, c->flags);
}

/*
 * True if a previous server created the file for this resent request and died before it replied.
 */
static bool was_made(const struct request *rq, int dir, const char *name)
{
	struct stat st;

	return rq->may_have_run && fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       S_ISREG(st.st_mode) && st.st_size == 0 && st.st_uid == rq->h.uid;
}

/*
 * Opens the file of a request that may have run, whatever its mode, which its owner could change
 * anyway.
 */
static int open_made(struct creation *c, int dir, const char *name)
{
	_cleanup_fd_ int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) || st.st_uid != c->rq->h.uid ||
	    st.st_size)
		return -EEXIST;
	c->existed = true;
	mutation_end(&c->m);
	credentials_raise();
	return reopen_fd(fd, (c->flags & ~O_TRUNC) | O_NONBLOCK);
}

static int create_or_open(struct creation *c, int dir, const char *name)
{
	const struct request *rq = c->rq;
	mode_t mode = (mode_t)(rq->h.b & 07777);
	/* O_EXCL follows no link. O_NOFOLLOW would show in F_GETFL, if a job adopts the file. */
	int fd = openat(dir, name, c->flags | O_CREAT | O_EXCL | O_CLOEXEC, mode);

	if (fd >= 0)
		return fd;
	if (errno != EEXIST)
		return -errno;
	if (rq->h.a & O_EXCL && !was_made(rq, dir, name))
		return -EEXIST;
	if (~mode & (S_IRUSR | S_IWUSR) && was_made(rq, dir, name))
		return open_made(c, dir, name);
	return open_existing(c, dir, name);
}

static int add_created_file(const struct creation *c, struct reply *rp, int dir, int fd)
{
	struct request *rq = c->rq;
	_cleanup_writer_ struct writer *writer =
		begin_writing(rq, fd, c->flags, c->has_local_writers, rp);
	_cleanup_fd_ int owned = fd;
	struct mfs_attr a, now;
	int r;

	if (c->existed)
		recall_for_open(rq, fd, writer);
	r = inode_describe(rq->s, dir, fd, false, &a);
	if (r < 0)
		return r;
	if (writer && !c->existed)
		behind_grant_new(rq, &a.fh, fd, rp);
	/* A local process may have changed the file before it was watched. */
	if (rp->h.b & MFS_GRANT_MIRROR && inode_stat(fd, &now) == 0) {
		now.fh = a.fh;
		a = now;
	}
	mfs_put_attr(&rp->out, &a);
	return served_file_add(rq->s, rq->h.file, &a.fh,
			       &(struct new_file){steal_fd(&owned), c->flags, steal_ptr(writer),
						  may_map(rq, rp), rp->h.b, 0, rq->h.uid});
}

static void creation_end(struct creation *c)
{
	mutation_end(&c->m);
}

int op_create(struct request *rq, struct reply *rp)
{
	_cleanup_(creation_end) struct creation c = {.rq = rq, .flags = open_flags(rq->h.a)};
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	char name[MFS_NAME_MAX + 1];
	int fd, r;

	r = request_name(rq, name);
	if (r == 0)
		r = inode_fd_open_real(rq->s, &rq->h.node, -EROFS, &dir);
	if (r < 0)
		return r;
	mutation_dir(&c.m, dir.fd);
	grant_name(rq, dir.fd, name, rp);
	r = request_become(rq);
	if (r == 0)
		r = mutation_begin(&c.m, rq, false);
	if (r < 0)
		return r;
	umask((mode_t)(rq->h.umask & 0777));
	fd = create_or_open(&c, dir.fd, name);
	mutation_end(&c.m);
	return fd < 0 ? fd : add_created_file(&c, rp, dir.fd, fd);
}

int op_tmpfile(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	mode_t mode = (mode_t)(rq->h.b & 07777);
	int flags = open_flags(rq->h.a);
	int fd, r;

	r = inode_fd_open_real(rq->s, &rq->h.node, -EROFS, &dir);
	if (r == 0)
		r = request_become(rq);
	if (r < 0)
		return r;
	umask((mode_t)(rq->h.umask & 0777));
	flags &= ~O_TRUNC;
	fd = open(fd_path(dir.fd).s, flags | O_TMPFILE | O_CLOEXEC | (int)(rq->h.a & O_EXCL), mode);
	return fd < 0 ? -errno
		      : add_created_file(&(struct creation){.rq = rq, .flags = flags}, rp, dir.fd,
					 fd);
}

int op_opendir(struct request *rq, struct reply *rp)
{
	int fd = request_opendir(rq);

	if (fd < 0)
		return fd;
	grant_list(rq, fd, rp);
	return add_open_file(rq, fd, O_RDONLY);
}

int op_release(struct request *rq, struct reply *rp)
{
	lock_owners_release(rq->s, rq->h.file);
	served_file_release(rq->s, rq->h.file);
	return 0;
}
