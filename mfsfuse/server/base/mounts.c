/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the server's table of mounts (mounts.h). It rereads mountinfo whenever it meets a mount
 * that is not in the table. Also classifies file systems, opens file handles on their mounts, and
 * flushes the served mounts.
 */
#include "mfsfuse/server/base/mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/scope_lock.h"
#include "common/system/mount_attributes.h"
#include "common/word_list.h"
#include "mfsfuse/server/base/closer.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/nfs_files.h"
#include "mfsfuse/server/base/server.h"

#define IDLE_MS 5000
#define MOUNTINFO_MAX (16u << 20)

struct mnt {
	struct mnt *next;
	struct mount_info info;
	uint64_t unique_id;    /* the id that is never reused; 0 = not seen yet */
	uint64_t mountinfo_id; /* the id in mountinfo, which the kernel reuses */
	uint64_t attributes;   /* MOUNT_ATTR_*, once it has its unique id */
	bool has_changed;      /* since the last mounts_reload() */
	bool is_steady;        /* as that call has found */
	char *path;
	int fd;
	int detached_fd; /* a detached copy of the mount */
	uint64_t detached_id;
	unsigned int users;
	int64_t used_ms; /* clock_ms() */
	bool listed;     /* in the mountinfo that was read last */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list and its entries */
static struct mnt *mounts;
static struct mount_names changed; /* lock */

/* ------------------------------------------------------------------ kinds */

static enum mount_kind fstype_kind(const char *fstype)
{
	if (strcmp(fstype, MOUNT_TYPE_MFS) == 0)
		return MOUNT_LOOP;
	return mount_type_has_user_files(fstype) ? MOUNT_SERVE : MOUNT_EMPTY;
}

/*
 * True for file systems whose handles find an inode that is no longer in memory. On others, such as
 * FAT, a handle is valid only while the inode is in use.
 */
static bool has_handles(const char *fstype)
{
	static const char *const good[] = {
		"ext2", "ext3",     "ext4", "xfs",    "btrfs",    "tmpfs", "f2fs",  "jfs",
		"zfs",  "bcachefs", "gfs2", "nilfs2", "squashfs", "erofs", "ocfs2", NULL,
	};

	return word_list_has(good, fstype);
}

static bool has_fine_times(const char *fstype)
{
	static const char *const fine[] = {"ext4", "xfs", "btrfs", "tmpfs", NULL};

	return server.fine_times && word_list_has(fine, fstype);
}

static bool is_remote(const char *fstype)
{
	static const char *const remote[] = {
		"nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "afs", "lustre", NULL,
	};

	return word_list_has(remote, fstype) || strncmp(fstype, "fuse", 4) == 0;
}

/* ------------------------------------------------------------------ mountinfo */

/*
 * FNV-1a. Do not replace it with another hash: the result is part of the persistent handles, which
 * clients keep across a restart or upgrade of the server.
 */
static uint64_t fnv(uint64_t h, const char *s)
{
	do {
		h = (h ^ (uint8_t)*s) * 0x100000001b3u;
	} while (*s++);
	return h;
}

struct mountinfo_line {
	uint64_t mountinfo_id;
	uint32_t device;
	char *root, *path, *fstype, *source, *options;
};

/*
 * Parses "36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw". Returns false for a
 * malformed line.
 */
static bool line_parse(char *s, struct mountinfo_line *ret)
{
	char *field[5], *rest = s, *dash;

	for (int i = 0; i < 5; i++) {
		field[i] = strsep(&rest, " ");
		if (!rest)
			return false;
	}
	dash = strstr(rest, " - ");
	if (!dash)
		return false;
	rest = dash + 3;
	ret->mountinfo_id = number_after(field[0], "", 10);
	ret->device = (uint32_t)(number_after(field[2], "", 10) << KERNEL_MINOR_BITS |
				 number_after(field[2], ":", 10));
	ret->root = field[3];
	ret->path = field[4];
	ret->fstype = strsep(&rest, " ");
	if (!rest)
		return false;
	ret->source = strsep(&rest, " ");
	ret->options = rest;
	mount_point_unescape(ret->path);
	return true;
}

static uint64_t wire_id(const struct mountinfo_line *l)
{
	uint64_t h = 0xcbf29ce484222325u;

	h = fnv(h, l->fstype);
	h = fnv(h, l->source);
	h = fnv(h, l->root);
	h = fnv(h, l->path);
	return h ? h : 1;
}

static struct mount_info describe_mount(const struct mountinfo_line *l)
{
	const bool is_overlay = strcmp(l->fstype, "overlay") == 0;
	const bool is_nfs = mount_type_is_nfs(l->fstype);
	const bool is_shared = (is_nfs && l->options && nfs_allows_caching(l->options)) ||
			       (is_overlay && TEST_NUMBER("mfs/overlay-is-shared", 0));

	return (struct mount_info){
		.wire_id = wire_id(l),
		.kind = fstype_kind(l->fstype),
		.has_handles = has_handles(l->fstype),
		.remote = is_remote(l->fstype),
		.is_nfs = is_nfs,
		.has_fine_times = has_fine_times(l->fstype),
		.is_polled = is_shared || is_overlay || strcmp(l->fstype, "zfs") == 0,
		.is_shared = is_shared,
		.splits_links = is_overlay,
		.hides_mappers = is_overlay,
		.device = l->device,
	};
}

/* Adds a line of mountinfo to the table. A known mount keeps its entry and so its descriptor. */
static void add_mountinfo_line(const struct mountinfo_line *l)
{
	uint64_t wire = wire_id(l);
	struct mnt *m;

	for (m = mounts; m; m = m->next) {
		if (m->mountinfo_id == l->mountinfo_id && m->info.wire_id == wire) {
			/* A mount with other options may have taken its place. */
			if (!has_handles(l->fstype))
				m->info = describe_mount(l);
			m->info.device = l->device;
			m->listed = true;
			return;
		}
	}
	m = calloc(1, sizeof(*m));
	if (!m)
		return;
	m->path = strdup(l->path);
	if (!m->path) {
		free(m);
		return;
	}
	m->mountinfo_id = l->mountinfo_id;
	m->info = describe_mount(l);
	m->fd = m->detached_fd = -1;
	m->listed = m->has_changed = true;
	/* Prepend: if the same tree is mounted twice at one path, the last mount is on top. */
	LL_PREPEND(mounts, m);
}

static void note_name(const struct mnt *m)
{
	const char *name = basename(m->path);

	for (size_t i = 0; i < changed.count; i++)
		if (strcmp(changed.list[i], name) == 0)
			return;
	if (changed.count == MOUNT_NAMES_MAX)
		changed.is_partial = true;
	else if (*name)
		strlcpy(changed.list[changed.count++], name, sizeof(changed.list[0]));
}

/* An equal mount below @gone inherits its handles. */
static void note_gone(const struct mnt *gone)
{
	note_name(gone);
	for (struct mnt *m = mounts; m; m = m->next)
		m->has_changed |= m->info.wire_id == gone->info.wire_id;
}

static void drop_unlisted(void)
{
	struct mnt **p = &mounts;

	while (*p) {
		struct mnt *m = *p;

		if (!m->listed)
			note_gone(m);
		if (m->listed || m->users) {
			p = &m->next;
			continue;
		}
		*p = m->next;
		close_later(m->fd);
		close_later(m->detached_fd);
		free(m->path);
		free(m);
	}
}

static int read_mountinfo(void)
{
	_cleanup_free_ char *text = NULL;
	char *rest, *s;
	struct mountinfo_line l;
	int r;

	r = file_read_at(server.proc, "mountinfo", MOUNTINFO_MAX, &text, NULL);
	if (r < 0)
		return r;
	for (struct mnt *m = mounts; m; m = m->next)
		m->listed = false;
	rest = text;
	while ((s = strsep(&rest, "\n"))) {
		if (line_parse(s, &l))
			add_mountinfo_line(&l);
	}
	drop_unlisted();
	return 0;
}

/* ------------------------------------------------------------------ finding */

/*
 * Finds the entry for @fd and gives it its unique id. The ids in mountinfo are reused, so this is
 * correct only right after reading mountinfo.
 */
static struct mnt *assign_unique_id(int fd, uint64_t unique)
{
	struct statx stx;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID, &stx) < 0)
		return NULL;
	for (struct mnt *m = mounts; m; m = m->next) {
		if (m->mountinfo_id == stx.stx_mnt_id && m->listed) {
			m->has_changed |= m->unique_id != 0;
			m->unique_id = unique;
			(void)mount_attributes_by_id(unique, &m->attributes);
			return m;
		}
	}
	return NULL;
}

/* Old kernels have only the mount id that is reused after an unmount. */
static uint64_t unique_id_of(const struct statx *x)
{
	return x->stx_mnt_id | (x->stx_mask & STATX_MNT_ID_UNIQUE ? 0 : 1ull << 63);
}

struct mount_info mounts_peek(const struct statx *x)
{
	const struct mnt *m;

	LOCK_SCOPE(&lock);
	LL_SEARCH_SCALAR(mounts, m, unique_id, unique_id_of(x));
	return m ? m->info : (struct mount_info){0};
}

int mounts_find(int fd, const struct statx *x, struct mount_info *ret)
{
	const uint64_t unique = unique_id_of(x);
	const struct mnt *m;

	LOCK_SCOPE(&lock);
	LL_SEARCH_SCALAR(mounts, m, unique_id, unique);
	if (!m) {
		const int r = read_mountinfo();

		if (r < 0)
			return r;
		m = assign_unique_id(fd, unique);
	}
	if (!m)
		return -ESTALE;
	*ret = m->info;
	return 0;
}

int mounts_find_fd(int fd, struct mount_info *ret)
{
	struct statx x;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID_UNIQUE, &x) < 0)
		return -errno;
	return mounts_find(fd, &x, ret);
}

static struct mnt *find_by_wire_id(uint64_t wire)
{
	for (struct mnt *m = mounts; m; m = m->next) {
		if (m->info.wire_id == wire && m->listed)
			return m;
	}
	return NULL;
}

static bool is_on_mount(const struct mnt *m, int fd)
{
	struct statx stx;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID, &stx) < 0)
		return false;
	return (stx.stx_mask & STATX_MNT_ID) && stx.stx_mnt_id == m->mountinfo_id;
}

static int open_mount_root(const struct mnt *m)
{
	_cleanup_fd_ int fd = -1;

	if (m->info.kind != MOUNT_SERVE || !m->info.has_handles)
		return -ESTALE;
	fd = open(m->path, O_PATH | O_CLOEXEC | O_NOFOLLOW);
	return fd < 0 || !is_on_mount(m, fd) ? -ESTALE : steal_fd(&fd);
}

static int mount_open(struct mnt *m)
{
	_cleanup_fd_ int fd = open_mount_root(m);
	struct statx stx;
	struct stat st;
	int r;

	if (fd < 0 || fstat(fd, &st) < 0)
		return -ESTALE;
	/* A bind mount of a single file may be a pipe or a device, which must not be opened. */
	if (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode))
		return -ESTALE;
	r = reopen_fd(fd, O_RDONLY | O_NOCTTY);
	if (r < 0)
		return -ESTALE;
	m->fd = r;
	/* After a restart, handles lead here before any lookup does. */
	if (!m->unique_id &&
	    statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID_UNIQUE, &stx) == 0 &&
	    stx.stx_mask & STATX_MNT_ID_UNIQUE)
		(void)assign_unique_id(fd, stx.stx_mnt_id);
	return 0;
}

static struct mnt *mount_get(uint64_t wire)
{
	struct mnt *m;

	LOCK_SCOPE(&lock);
	m = find_by_wire_id(wire);
	if (!m && read_mountinfo() == 0)
		m = find_by_wire_id(wire);
	if (m && m->fd < 0 && mount_open(m) < 0) {
		/* Another mount may have replaced it. */
		m = read_mountinfo() == 0 ? find_by_wire_id(wire) : NULL;
		if (m && m->fd < 0 && mount_open(m) < 0)
			m = NULL;
	}
	if (m) {
		m->users++;
		m->used_ms = clock_ms();
	}
	return m;
}

static void mount_put(struct mnt *m)
{
	LOCK_SCOPE(&lock);
	m->users--;
}

static int open_by_handle(int mount, const struct mfs_fh *handle, int flags)
{
	union kernel_handle u;
	int fd;

	u.fh.handle_bytes = handle->len;
	u.fh.handle_type = handle->type;
	memcpy(u.fh.f_handle, handle->data, handle->len);
	fd = open_by_handle_at(mount, &u.fh, flags | O_NOFOLLOW | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int mounts_open_handle(const struct mfs_fh *handle)
{
	struct mnt *m = mount_get(handle->mount);
	int fd;

	if (!m)
		return -ESTALE;
	fd = open_by_handle(m->fd, handle, O_PATH);
	mount_put(m);
	return fd == -EINVAL ? -ESTALE : fd;
}

int mounts_path(uint64_t wire, char ret[PATH_MAX])
{
	struct mnt *m = mount_get(wire);
	int r;

	if (!m)
		return -ESTALE;
	r = fd_read_path(m->fd, ret);
	mount_put(m);
	return r < 0 ? -ESTALE : 0;
}

static int make_detached_copy(struct mnt *m)
{
	static uint64_t last_number;
	_cleanup_fd_ int fd = -1, copy = -1;
	int r;

	if (m->detached_fd >= 0)
		return 0;
	fd = open_mount_root(m);
	if (fd < 0)
		return fd;
	copy = open_tree(fd, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH);
	if (copy < 0)
		return -errno;
	/* open_by_handle_at() does not accept an O_PATH descriptor. */
	r = reopen_fd(copy, O_RDONLY | O_NOCTTY);
	if (r < 0)
		return r;
	m->detached_fd = r;
	m->detached_id = ++last_number;
	return 0;
}

uint64_t mounts_detached_id(uint64_t wire)
{
	struct mnt *m;

	LOCK_SCOPE(&lock);
	m = find_by_wire_id(wire);
	return m && make_detached_copy(m) >= 0 ? m->detached_id : 0;
}

int mounts_open_detached(const struct mfs_fh *handle, int flags)
{
	struct mnt *m;

	LOCK_SCOPE(&lock);
	m = find_by_wire_id(handle->mount);
	if (!m || make_detached_copy(m) < 0)
		return -ESTALE;
	return open_by_handle(m->detached_fd, handle, flags | O_NONBLOCK | O_NOCTTY);
}

/* Only the unique id tells a mount from its equal successor. */
static bool check_steady(struct mnt *m)
{
	const uint64_t before = m->attributes;

	return m->listed && m->unique_id && mount_attributes_by_id(m->unique_id, &m->attributes) &&
	       m->attributes == before && !m->has_changed;
}

void mounts_reload(struct mount_names *ret)
{
	LOCK_SCOPE(&lock);
	if (read_mountinfo() < 0)
		changed.is_partial = true;
	for (struct mnt *m = mounts; m; m = m->next) {
		m->is_steady = check_steady(m);
		m->has_changed = false;
		if (!m->is_steady)
			note_name(m);
		if (!m->listed)
			close_later(steal_fd(&m->detached_fd));
	}
	*ret = changed;
	changed.count = 0;
	changed.is_partial = false;
}

bool mounts_is_steady(uint64_t wire)
{
	const struct mnt *m;

	LOCK_SCOPE(&lock);
	m = find_by_wire_id(wire);
	return m && m->is_steady;
}

void mounts_no_handles(uint64_t wire)
{
	LOCK_SCOPE(&lock);
	for (struct mnt *m = mounts; m; m = m->next) {
		if (m->info.wire_id == wire)
			m->info.has_handles = false;
	}
}

/* Opens the first served mount at or after index @after. *@ret_next is the index to continue at. */
static int open_next_served(unsigned int after, unsigned int *ret_next)
{
	unsigned int n = 0;
	int fd = -1;

	pthread_mutex_lock(&lock);
	for (const struct mnt *m = mounts; m && fd < 0; m = m->next) {
		if (n++ >= after && m->listed && m->info.kind == MOUNT_SERVE)
			fd = open(m->path,
				  O_RDONLY | O_NONBLOCK | O_NOCTTY | O_NOFOLLOW | O_CLOEXEC);
	}
	pthread_mutex_unlock(&lock);
	*ret_next = n;
	return fd;
}

void mounts_sync(void)
{
	unsigned int next = 0;

	pthread_mutex_lock(&lock);
	(void)read_mountinfo();
	pthread_mutex_unlock(&lock);
	for (;;) {
		_cleanup_fd_ int fd = open_next_served(next, &next);

		if (fd < 0)
			return;
		(void)syncfs(fd);
	}
}

void mounts_close_idle(void)
{
	const int64_t t = clock_ms() - IDLE_MS;

	LOCK_SCOPE(&lock);
	for (struct mnt *m = mounts; m; m = m->next) {
		if (m->fd >= 0 && !m->users && m->used_ms < t)
			close_later(steal_fd(&m->fd));
	}
}
