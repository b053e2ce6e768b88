/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Converts between the protocol's handles and inodes for mosix-mfsd, and reads attributes. A file
 * system with persistent handles needs no state here. On others (overlayfs, FAT, NFS, …) a
 * descriptor pins the inode for the session. If a pin is evicted or the server restarts, the client
 * finds the inode again by its name.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/file_identity.h"
#include "common/scope_lock.h"
#include "common/word_list.h"
#include "mfsfuse/server/closer.h"
#include "mfsfuse/server/credentials.h"
#include "mfsfuse/server/fleeting_files.h"
#include "mfsfuse/server/mounts.h"
#include "mfsfuse/server/server.h"
#include "mfsfuse/wire/kernel_features.h"

#ifndef STATX_MNT_ID_UNIQUE
#define STATX_MNT_ID_UNIQUE 0x4000U
#endif

/* A pin's handle has the device and the inode number. The device's top bits hold the generation. */
#define GENERATION_SHIFT 48

/* This is a hash key, so it must have no padding. */
struct pin_key {
	uint64_t mount;
	uint64_t dev;
	uint64_t ino;
};

/*
 * A descriptor that the server keeps for a session, so that a handle of kind MFS_FH_PIN stays
 * valid. Pins stand in for persistent file handles where the file system has none. The
 * session's lock protects them.
 */
struct pin {
	struct pin_key key;
	int fd;
	uint16_t generation; /* counts the files that have had this inode number before */
	unsigned int uses;   /* requests that are using fd */
	UT_hash_handle hh;
	struct pin *prev, *next; /* in order of last use, oldest first */
};

struct fd_path fd_path(int fd)
{
	struct fd_path p;

	snprintf(p.s, sizeof(p.s), "%d", fd);
	return p;
}

int fd_read_path(int fd, char ret[PATH_MAX])
{
	const ssize_t n = readlink(fd_path(fd).s, ret, PATH_MAX - 1);

	if (n < 0)
		return -errno;
	ret[n] = '\0';
	return 0;
}

int reopen_fd(int fd, int flags)
{
	int r = open(fd_path(fd).s, flags | O_CLOEXEC);

	return r < 0 ? -errno : r;
}

/* ------------------------------------------------------------------ pins */

/* The caller of each pin function up to pin_new() holds the session's lock. */

static void pin_drop(struct session *s, struct pin *p)
{
	HASH_DEL(s->pins, p);
	DL_DELETE(s->pins_by_use, p);
	close_later(p->fd);
	free(p);
	atomic_fetch_sub(&server.pins, 1);
}

static struct pin_key pin_key_of(uint64_t mount, uint64_t dev, uint64_t ino)
{
	return (struct pin_key){mount, dev & ((1ull << GENERATION_SHIFT) - 1), ino};
}

static uint64_t pin_device(const struct pin *p)
{
	return p->key.dev | (uint64_t)p->generation << GENERATION_SHIFT;
}

static struct pin *pin_find_key(struct session *s, const struct pin_key *key)
{
	struct pin *p = NULL;

	HASH_FIND(hh, s->pins, key, sizeof(*key), p);
	if (p) {
		DL_DELETE(s->pins_by_use, p);
		DL_APPEND(s->pins_by_use, p);
	}
	return p;
}

static struct pin *pin_find(struct session *s, const struct mfs_fh *fh)
{
	struct pin_key key;
	uint64_t dev, ino;
	struct pin *p;

	memcpy(&dev, fh->data, 8);
	memcpy(&ino, fh->data + 8, 8);
	key = pin_key_of(fh->mount, dev, ino);
	p = pin_find_key(s, &key);
	return p && pin_device(p) == dev ? p : NULL;
}

/*
 * True if the pinned file is gone, and @fd is a later one with its inode number. A pin cannot keep
 * a file alive on the server of NFS or FUSE. Asks that server only if the cached attributes differ.
 */
static bool pin_is_outdated(const struct pin *p, int fd)
{
	const unsigned int mask = STATX_NLINK | STATX_CTIME;
	struct statx old, new;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, mask, &new) < 0 || !new.stx_nlink)
		return false;
	if (statx(p->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, mask, &old) == 0 &&
	    old.stx_nlink == new.stx_nlink &&
	    old.stx_ctime.tv_sec == new.stx_ctime.tv_sec &&old.stx_ctime.tv_nsec ==
		    new.stx_ctime.tv_nsec)
		return false;
	if (statx(p->fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, mask, &old) < 0)
		return errno == ESTALE || errno == ENOENT;
	return !old.stx_nlink;
}

static unsigned int count_free_pins(void)
{
	const unsigned int used = atomic_load(&server.pins);

	return used < server.pins_max ? server.pins_max - used : 0;
}

/*
 * Evicts the session's oldest pins until it has fewer than are still free, so that other sessions
 * always get some. The client looks the name up again when it needs an evicted pin.
 */
static bool pin_make_room(struct session *s)
{
	struct pin *p, *next;

	DL_FOREACH_SAFE (s->pins_by_use, p, next) {
		if (HASH_COUNT(s->pins) < count_free_pins())
			return true;
		if (!p->uses)
			pin_drop(s, p);
	}
	return count_free_pins() > 0;
}

static struct pin *pin_new(struct session *s, const struct pin_key *key, uint16_t generation,
			   int fd)
{
	struct pin *p;

	if (!pin_make_room(s))
		return NULL;
	p = calloc(1, sizeof(*p));
	if (!p)
		return NULL;
	p->key = *key;
	p->generation = generation;
	/* A duplicate of an open file would keep it open for writing, and keep its locks. */
	p->fd = fcntl(fd, F_GETFL) & O_PATH ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : reopen_fd(fd, O_PATH);
	if (p->fd >= 0)
		HASH_ADD(hh, s->pins, key, sizeof(p->key), p);
	if (!p->hh.tbl) {
		fd_close(p->fd);
		free(p);
		return NULL;
	}
	DL_APPEND(s->pins_by_use, p);
	atomic_fetch_add(&server.pins, 1);
	return p;
}

static int pin_use(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret)
{
	struct pin *p;

	if (fh->len != 16)
		return -ESTALE;
	LOCK_SCOPE(&s->lock);
	p = pin_find(s, fh);
	if (!p)
		return -ESTALE;
	p->uses++;
	ret->pin = p;
	ret->s = s;
	ret->fd = p->fd;
	return 0;
}

int pin_make(struct session *s, uint64_t dev, uint64_t ino, int fd, struct mfs_fh *fh)
{
	const struct pin_key key = pin_key_of(fh->mount, dev, ino);
	uint16_t generation = (uint16_t)(dev >> GENERATION_SHIFT);
	struct pin *p;

	pthread_mutex_lock(&s->lock);
	p = pin_find_key(s, &key);
	if (p && !p->uses && pin_is_outdated(p, fd)) {
		generation = (uint16_t)(p->generation + 1);
		pin_drop(s, steal_ptr(p));
	}
	if (!p)
		p = pin_new(s, &key, generation, fd);
	if (p)
		dev = pin_device(p);
	pthread_mutex_unlock(&s->lock);
	fh->kind = MFS_FH_PIN;
	fh->len = 16;
	memcpy(fh->data, &dev, 8);
	memcpy(fh->data + 8, &ino, 8);
	return p ? 0 : -ENFILE;
}

void pin_forget(struct session *s, const struct mfs_fh *fh)
{
	struct pin *p;

	if (fh->kind != MFS_FH_PIN || fh->len != 16)
		return;
	LOCK_SCOPE(&s->lock);
	p = pin_find(s, fh);
	if (p && !p->uses)
		pin_drop(s, p);
}

void pins_each(struct session *s,
	       void (*fn)(void *arg, uint64_t mount, uint64_t dev, uint64_t ino, int fd), void *arg)
{
	for (const struct pin *p = s->pins_by_use; p; p = p->next)
		fn(arg, p->key.mount, pin_device(p), p->key.ino, p->fd);
}

void pins_free(struct session *s)
{
	while (s->pins)
		pin_drop(s, s->pins);
}

/* ------------------------------------------------------------------ handle to inode */

int inode_fd_open(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret)
{
	int fd;

	*ret = (struct inode_fd)INODE_FD_NULL;
	credentials_raise();
	switch ((enum mfs_fh_kind)fh->kind) {
	case MFS_FH_ROOT:
		ret->fd = server.root;
		return 0;
	case MFS_FH_EMPTY:
		return 0;
	case MFS_FH_PIN:
		return pin_use(s, fh, ret);
	case MFS_FH_HANDLE:
		fd = mounts_open_handle(fh);
		if (fd == -ESTALE)
			fd = fleeting_open(fh);
		if (fd < 0)
			return fd;
		ret->fd = fd;
		ret->owned = true;
		return 0;
	case _MFS_FH_N:
		break;
	}
	return -ESTALE;
}

int inode_fd_open_real(struct session *s, const struct mfs_fh *fh, int empty, struct inode_fd *ret)
{
	int r = inode_fd_open(s, fh, ret);

	if (r < 0)
		return r;
	return ret->fd < 0 ? empty : 0;
}

void inode_fd_done(struct inode_fd *n)
{
	if (n->owned)
		fd_close(n->fd);
	if (n->pin) {
		pthread_mutex_lock(&n->s->lock);
		n->pin->uses--;
		pthread_mutex_unlock(&n->s->lock);
	}
	*n = (struct inode_fd)INODE_FD_NULL;
}

/* ------------------------------------------------------------------ inode to handle */

/*
 * File timestamps are as coarse as the clock tick before Linux 6.13, and whole seconds (FAT: two)
 * on some file systems.
 */
#define TICK_NS 20000000
#define COARSE_NS 2100000000

static bool has_recent_mtime(const struct statx *x)
{
	int64_t limit = x->stx_mtime.tv_nsec == 0 ? COARSE_NS : server.fine_times ? 0 : TICK_NS;
	int64_t now;

	if (!limit)
		return false;
	now = clock_read_nsec(CLOCK_REALTIME);
	/* Compare the seconds first: a distant mtime would overflow in nanoseconds. */
	if (x->stx_mtime.tv_sec > now / 1000000000 + 5 ||
	    x->stx_mtime.tv_sec < now / 1000000000 - 5)
		return false;
	return now - x->stx_mtime.tv_sec * 1000000000 - x->stx_mtime.tv_nsec < limit;
}

static void attr_from_statx(const struct statx *x, struct mfs_attr *a)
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
		.flags = (has_recent_mtime(x) ? MFS_ATTR_RECENT : 0) |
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
	const int r = read_attributes(fd, STATX_BASIC_STATS, &x);

	if (r == 0)
		attr_from_statx(&x, ret);
	return r;
}

void inode_stat_empty(const struct mfs_fh *fh, struct mfs_attr *ret)
{
	*ret = (struct mfs_attr){
		.fh = *fh, .mode = S_IFDIR | 0755, .nlink = 2, .flags = MFS_ATTR_FIXED};
	memcpy(&ret->ino, fh->data, sizeof(ret->ino));
}

static void describe_empty(uint64_t ino, uint64_t mount, bool loop, struct mfs_attr *ret)
{
	struct mfs_fh fh = {.mount = mount, .kind = MFS_FH_EMPTY, .len = sizeof(ino), .type = loop};

	memcpy(fh.data, &ino, sizeof(ino));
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

static uint64_t mount_number(const struct statx *x)
{
	/* Old kernels have only the mount id that is reused after an unmount. */
	return x->stx_mask & STATX_MNT_ID_UNIQUE ? x->stx_mnt_id : x->stx_mnt_id | 1ull << 63;
}

static struct statx root_id;

int handles_init(void)
{
	server.fine_times = kernel_number() >= KERNEL(6, 13, 0);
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

int inode_describe(struct session *s, int fd, bool hidden, struct mfs_attr *ret)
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
	r = mounts_find(fd, mount_number(&x), &m);
	if (r < 0)
		return r;
	if (hidden || m.kind != MOUNT_SERVE) {
		describe_empty(x.stx_ino, m.wire_id, m.kind == MOUNT_LOOP, ret);
		return 0;
	}
	r = m.remote ? read_attributes(fd, STATX_BASIC_STATS | STATX_MNT_ID_UNIQUE, &x) : 0;
	if (r < 0)
		return r;
	attr_from_statx(&x, &a);
	if (is_root(&x)) {
		*ret = a;
		return 0;
	}
	a.fh.mount = m.wire_id;
	r = handle_make(fd, &m, &a.fh);
	if (r == 0)
		r = pin_make(s, makedev(x.stx_dev_major, x.stx_dev_minor), x.stx_ino, fd, &a.fh);
	if (r < 0)
		return r;
	*ret = a;
	return 0;
}
