/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements attributes.h. A file system with persistent handles needs no state here. Others need
 * pins (pins.h).
 */
#include "mfsfuse/server/session/attributes.h"

#include <errno.h>
#include <sys/sysmacros.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/word_list.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/session/pins.h"
#include "mfsfuse/wire/kernel_features.h"

/*
 * File timestamps are as coarse as the clock tick on most file systems, and whole seconds (FAT:
 * two) on some.
 */
#define TICK_NS 20000000
#define COARSE_NS 2100000000

static bool has_recent_mtime(const struct statx *x, const struct mount_info *m)
{
	int64_t limit = x->stx_mtime.tv_nsec == 0 ? COARSE_NS : m->has_fine_times ? 0 : TICK_NS;
	int64_t now;

	if (!limit)
		return false;
	/* Linux stamps files by this clock, which lags far behind on a busy virtual machine. */
	now = clock_read_nsec(CLOCK_REALTIME_COARSE);
	/* Compare the seconds first: a distant mtime would overflow in nanoseconds. */
	if (x->stx_mtime.tv_sec > now / 1000000000 + 5 ||
	    x->stx_mtime.tv_sec < now / 1000000000 - 5)
		return false;
	return now - x->stx_mtime.tv_sec * 1000000000 - x->stx_mtime.tv_nsec < limit;
}

static void attr_from_statx(const struct statx *x, const struct mount_info *m, struct mfs_attr *a)
{
	*a = (struct mfs_attr){
		.ino = x->stx_ino,
		.size = x->stx_size,
		.blocks = x->stx_blocks,
		.atime = x->stx_atime.tv_sec,
		.mtime = x->stx_mtime.tv_sec,
		.ctime = x->stx_ctime.tv_sec,
		.atime_ns = x->stx_atime.tv_nsec,
		.mtime_ns = x->stx_mtime.tv_nsec,
		.ctime_ns = x->stx_ctime.tv_nsec,
		.mode = x->stx_mode,
		.nlink = x->stx_nlink,
		.uid = x->stx_uid,
		.gid = x->stx_gid,
		.rdev = (uint32_t)makedev(x->stx_rdev_major, x->stx_rdev_minor),
		.flags = (has_recent_mtime(x, m) ? MFS_ATTR_RECENT : 0) |
			 (m->remote ? MFS_ATTR_LATE_ERRORS : 0) |
			 (x->stx_dev_minor > 0xfff ? MFS_ATTR_CUT_DEVICE : 0) |
			 file_device(x) << MFS_ATTR_DEVICE_SHIFT,
	};
}

/*
 * An inode's holder may read its attributes. Some network file systems refuse that to root,
 * who then gets the attributes that this node's kernel has.
 */
static int read_attributes(int fd, unsigned int mask, struct statx *ret)
{
	int r = statx(fd, "", AT_EMPTY_PATH, mask, ret);

	if (r < 0 && errno == EACCES)
		r = statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, mask, ret);
	return r < 0 ? -errno : 0;
}

int inode_stat(int fd, struct mfs_attr *ret)
{
	struct statx x;
	struct mount_info m;
	const int r = read_attributes(fd, STATX_BASIC_STATS | STATX_MNT_ID_UNIQUE, &x);

	if (r < 0)
		return r;
	m = mounts_peek(&x);
	attr_from_statx(&x, &m, ret);
	return 0;
}

void inode_stat_empty(const struct mfs_fh *fh, struct mfs_attr *ret)
{
	*ret = (struct mfs_attr){
		.fh = *fh, .mode = S_IFDIR | 0755, .nlink = 2, .flags = MFS_ATTR_FIXED};
	memcpy(&ret->ino, fh->data, sizeof(ret->ino));
}

static void describe_empty(uint64_t ino, const struct mount_info *m, struct mfs_attr *ret)
{
	struct mfs_fh fh = {.mount = m->wire_id,
			    .kind = MFS_FH_EMPTY,
			    .len = MFS_EMPTY_IS_SERVED + 1,
			    .type = m->kind == MOUNT_LOOP};

	memcpy(fh.data, &ino, sizeof(ino));
	fh.data[MFS_EMPTY_IS_SERVED] = m->kind == MOUNT_SERVE;
	inode_stat_empty(&fh, ret);
}

/* Makes a persistent handle. Returns 1, 0 if the file system has none, or a negative errno. */
static int handle_make(int fd, const struct mount_info *m, struct mfs_fh *ret)
{
	union kernel_handle u;
	int mount_id;

	if (!m->has_handles)
		return 0;
	u.fh.handle_bytes = MFS_FH_DATA;
	if (name_to_handle_at(fd, "", &u.fh, &mount_id, AT_EMPTY_PATH) < 0) {
		if (errno != EOPNOTSUPP && errno != EOVERFLOW)
			return -errno;
		mounts_no_handles(m->wire_id);
		return 0;
	}
	if (u.fh.handle_bytes > MFS_FH_DATA || u.fh.handle_type < 0 || u.fh.handle_type > 0xffff)
		return 0;
	ret->kind = MFS_FH_HANDLE;
	ret->type = (uint16_t)u.fh.handle_type;
	ret->len = (uint8_t)u.fh.handle_bytes;
	memcpy(ret->data, u.fh.f_handle, ret->len);
	return 1;
}

static int pin_inode(struct session *s, int parent, int fd, const struct mount_info *m,
		     const struct statx *x, struct mfs_fh *ret)
{
	union nfs_handle handle;
	struct pin_target t = {m->wire_id, file_dev(x), x->stx_ino, fd, &handle};
	const int mount = m->is_nfs && !S_ISDIR(x->stx_mode) ? nfs_handle_of(fd, &handle) : -1;
	_cleanup_fd_ int dir = -1;

	if (mount >= 0) {
		if (pin_find_nfs(s, &t, ret))
			return 0;
		dir = nfs_open_directory(parent, mount);
	}
	if (dir >= 0)
		t.fd = dir;
	else
		t.handle = NULL;
	return pin_make(s, &t, ret);
}

static struct statx root_id;

int handles_init(void)
{
	server.fine_times = kernel_has_fine_times();
	if (statx(server.root, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_MNT_ID_UNIQUE,
		  &root_id))
		return -errno;
	return 0;
}

static bool is_root(const struct statx *x)
{
	return x->stx_ino == root_id.stx_ino && x->stx_dev_major == root_id.stx_dev_major &&
	       x->stx_dev_minor == root_id.stx_dev_minor && x->stx_mnt_id == root_id.stx_mnt_id;
}

bool name_is_hidden(const struct mfs_fh *dir, const char *name)
{
	static const char *const hidden[] = {"proc", "sys", "dev", "run", NULL};

	return dir->kind == MFS_FH_ROOT && word_list_has(hidden, name);
}

int inode_describe(struct session *s, int dir, int fd, bool hidden, struct mfs_attr *ret)
{
	struct mount_info m;
	struct mfs_attr a;
	struct statx x;
	int r;

	credentials_raise();
	/* Do not synchronise: on a mount of /mfs that would send a request back to this server. */
	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
		  STATX_BASIC_STATS | STATX_MNT_ID_UNIQUE, &x) < 0)
		return -errno;
	r = mounts_find(fd, &x, &m);
	if (r < 0)
		return r;
	if (hidden || m.kind != MOUNT_SERVE) {
		describe_empty(x.stx_ino, &m, ret);
		return 0;
	}
	r = m.remote ? read_attributes(fd, STATX_BASIC_STATS | STATX_MNT_ID_UNIQUE, &x) : 0;
	if (r < 0)
		return r;
	attr_from_statx(&x, &m, &a);
	if (is_root(&x)) {
		*ret = a;
		return 0;
	}
	a.fh.mount = m.wire_id;
	r = handle_make(fd, &m, &a.fh);
	if (r == 0)
		r = pin_inode(s, dir, fd, &m, &x, &a.fh);
	if (r < 0)
		return r;
	*ret = a;
	return 0;
}

int request_put_attr(const struct request *rq, int fd, struct reply *rp)
{
	struct mfs_attr a;
	int r = inode_stat(fd, &a);

	if (r < 0)
		return r;
	a.fh = rq->h.node;
	mfs_put_attr(&rp->out, &a);
	return 0;
}
