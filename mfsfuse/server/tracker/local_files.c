/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds, opens and samples files for the write tracker; see local_files.h. */
#include "mfsfuse/server/tracker/local_files.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>
#include <linux/openat2.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/mountinfo.h"
#include "common/system/proc.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/tracker/mount_points.h"
#include "mfsfuse/wire/block_hash.h"

#define EVENTS (FAN_MODIFY | FAN_CLOSE_WRITE | TRACKER_NAME_EVENTS | FAN_ONDIR)
#define TOPS_MAX 256
#define PIECE_BYTES ((size_t)256 << 10)
#define END_BYTES (SAMPLE_BYTES / 2)

struct local_files {
	uid_t uid;
	gid_t gid;
	struct top {
		uint64_t fsid;
		int fd;
	} tops[TOPS_MAX];
	size_t count;
	bool is_partial; /* a disk was out of reach */
};

bool local_files_is_local(const char *type)
{
	static const char *const types[] = {"ext2",  "ext3", "ext4", "xfs",
					    "btrfs", "f2fs", "tmpfs"};

	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (strcmp(type, types[i]) == 0)
			return true;
	return false;
}

static bool is_below(const char *path, const char *dir)
{
	const size_t len = strlen(dir);

	return strncmp(path, dir, len) == 0 && (!path[len] || path[len] == '/');
}

/* A job has its own /run, /dev and /sys. */
static bool may_job_write(const struct mountinfo *m)
{
	return local_files_is_local(m->type) && strncmp(m->mount_options, "rw", 2) == 0 &&
	       !is_below(m->point, "/run") && !is_below(m->point, "/dev") &&
	       !is_below(m->point, "/sys");
}

/* A network file system may cover the mount that @fd was meant to lead to. */
static bool is_on_local_mount(const struct mount_table *mounts, int fd)
{
	struct statx st;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID, &st) < 0)
		return false;
	for (size_t i = 0; i < mounts->count; i++)
		if (mounts->lines[i].id == st.stx_mnt_id)
			return local_files_is_local(mounts->lines[i].type);
	return false;
}

static void add_top(struct local_files *all, struct tracker_queues queues, int point)
{
	_cleanup_fd_ int fd = openat(point, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct object_key key;

	if (fd < 0 || object_key(fd, &key) < 0 || !key.fsid ||
	    change_queue_watch(queues.threads, FAN_MARK_FILESYSTEM, EVENTS, fd) < 0)
		return;
	(void)change_queue_watch(queues.processes, FAN_MARK_FILESYSTEM,
				 TRACKER_NAME_EVENTS | FAN_ONDIR, fd);
	all->tops[all->count++] = (struct top){key.fsid, steal_fd(&fd)};
}

static struct local_files *find_tops(struct tracker_queues queues, bool may_wait)
{
	_cleanup_(mount_table_done) struct mount_table mounts = {0};
	struct local_files *all = mount_table_read(&mounts, 0) < 0 ? NULL : calloc(1, sizeof(*all));

	for (size_t i = 0; all && i < mounts.count && all->count < TOPS_MAX; i++) {
		const char *path = mounts.lines[i].point;
		_cleanup_fd_ int point = -1;

		if (!may_job_write(&mounts.lines[i]))
			continue;
		point = may_wait ? open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_SYMLINKS)
				 : mount_point_open_soon(path);
		all->is_partial |= point == -ETIMEDOUT;
		if (point >= 0 && is_on_local_mount(&mounts, point))
			add_top(all, queues, point);
	}
	return all;
}

struct local_files *local_files_new(struct tracker_queues queues, uid_t uid, gid_t gid)
{
	struct local_files *all = find_tops(queues, true);

	if (all) {
		all->uid = uid;
		all->gid = gid;
	}
	return all;
}

struct local_files *local_files_new_soon(struct tracker_queues queues)
{
	return find_tops(queues, false);
}

bool local_files_is_out_of_reach(const struct local_files *all, const struct object_key *key)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->tops[i].fsid == key->fsid)
			return false;
	return all->is_partial && key->fsid;
}

uid_t local_files_user(const struct local_files *all)
{
	return all->uid;
}

int local_files_become_user(const struct local_files *all)
{
	return credentials_become(all->uid, all->gid);
}

void local_files_free(struct local_files *all)
{
	for (size_t i = 0; all && i < all->count; i++)
		close(all->tops[i].fd);
	free(all);
}

void local_file_done(struct local_file *f)
{
	f->dir = fd_close(f->dir);
	f->fd = fd_close(f->fd);
}

static int open_handle(const struct top *top, const struct object_key *key)
{
	if (top->fsid != key->fsid)
		return -1;
	credentials_raise();
	return object_key_open(top->fd, key, O_PATH);
}

bool local_files_stat(const struct local_files *all, const struct object_key *key, struct stat *ret)
{
	for (size_t i = 0; i < all->count; i++) {
		_cleanup_fd_ int fd = open_handle(&all->tops[i], key);

		if (fd >= 0)
			return fstat(fd, ret) == 0;
	}
	return false;
}

int local_files_open(const struct local_files *all, const char *path, struct local_file *ret)
{
	const size_t len = strlen(path), dir_len = (size_t)(strrchr(path, '/') - path) + 1;
	const int r = local_files_become_user(all);

	local_file_done(ret);
	ret->key = ret->dir_key = (struct object_key){0};
	/* The exports and the directory of copies take a peer's path by its text. */
	if (strstr(path, "/../"))
		return -EINVAL;
	if (r < 0 || len >= sizeof(ret->path))
		return r < 0 ? r : -ENAMETOOLONG;
	memcpy(ret->path, path, len + 1);
	ret->path[dir_len] = '\0';
	ret->dir = open_resolved(AT_FDCWD, ret->path, O_PATH, RESOLVE_NO_SYMLINKS);
	ret->path[dir_len] = path[dir_len];
	ret->name = ret->path + dir_len;
	if (ret->dir < 0)
		return ret->dir;
	ret->fd = openat(ret->dir, *ret->name ? ret->name : ".", O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (ret->fd < 0 || fstat(ret->fd, &ret->st) < 0)
		return -ENOENT;
	if (object_key(ret->fd, &ret->key) < 0)
		return -EREMOTE;
	if (object_key(ret->dir, &ret->dir_key) < 0)
		ret->dir_key = (struct object_key){0};
	for (size_t i = 0; i < all->count; i++)
		if (all->tops[i].fsid == ret->key.fsid)
			return 0;
	return -EREMOTE;
}

int local_files_follow(const struct local_files *all, const char *path, struct local_file *ret)
{
	_cleanup_fd_ int fd = -1;
	char found[PATH_MAX];
	int r = local_files_become_user(all);

	local_file_done(ret);
	if (r < 0)
		return r;
	fd = open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_MAGICLINKS);
	r = fd < 0 ? fd : (int)fd_read_path(fd, found);
	if (r < 0 || *found != '/')
		return r < 0 ? r : -ENOENT;
	return local_files_open(all, found, ret);
}

/* A bind mount opens handles outside of its tree too, but finds no ".." there. */
static bool is_within_mount(int dir)
{
	/* Do not leave the mount: the server of the one above may be down. */
	_cleanup_fd_ int up = open_resolved(dir, "..", O_PATH, RESOLVE_NO_XDEV);

	return up >= 0 || up == -EXDEV;
}

bool local_files_path_of(const struct local_files *all, const struct object_key *dir,
			 char ret[PATH_MAX])
{
	for (size_t i = 0; i < all->count; i++) {
		_cleanup_fd_ int fd = open_handle(&all->tops[i], dir);
		struct stat st;

		if (fd >= 0 && fstat(fd, &st) == 0 && st.st_nlink && is_within_mount(fd) &&
		    fd_read_path(fd, ret) >= 0 && *ret == '/')
			return true;
	}
	return false;
}

int local_files_locate(const struct local_files *all, const struct object_key *dir,
		       char ret[PATH_MAX])
{
	LOCAL_FILE(file);

	for (size_t i = 0; i < all->count; i++) {
		_cleanup_fd_ int fd = open_handle(&all->tops[i], dir);

		if (fd >= 0 && fd_read_path(fd, ret) >= 0 && *ret == '/' &&
		    local_files_open(all, ret, &file) == 0 && local_file_is(&file, dir))
			return 0;
	}
	return local_files_become_user(all) < 0 ? -EPERM : -ENOENT;
}

int local_files_open_in(const struct local_files *all, const char *dir, const char *name,
			struct local_file *ret)
{
	char path[PATH_MAX + NAME_MAX + 2];

	snprintf(path, sizeof(path), "%s/%s", dir[1] ? dir : "", name);
	return local_files_open(all, path, ret);
}

bool local_file_is(const struct local_file *f, const struct object_key *key)
{
	return memcmp(&f->key, key, sizeof(*key)) == 0;
}

void local_files_each_stream(const struct local_files *all, pid_t deputy,
			     void (*visit)(void *arg, const struct witness_file *f), void *arg)
{
	_cleanup_(proc_fds_done) struct proc_fds fds = {0};
	uid_t uid;

	credentials_raise();
	if (deputy <= 0 || proc_uid(deputy, &uid) < 0 || uid != all->uid ||
	    proc_fds_open(&fds, deputy) < 0)
		return;
	while (proc_fds_next(&fds)) {
		char path[PATH_MAX] = "";
		struct stat link;

		/* A file that the job writes itself is held with O_PATH, so with no mode. */
		if (fstatat(fds.dir, fds.name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
		    (link.st_mode & (S_IRUSR | S_IWUSR)) != S_IRUSR &&
		    readlinkat(fds.dir, fds.name, path, sizeof(path) - 1) > 0 && path[0] == '/')
			visit(arg, &(struct witness_file){.use = WITNESS_STREAM, .path = path});
		credentials_raise();
	}
}

bool local_files_is_mount_point(int dir, const char *name)
{
	_cleanup_fd_ int fd = open_resolved(dir, name, O_PATH | O_NOFOLLOW, RESOLVE_NO_XDEV);

	return fd == -EXDEV;
}

int local_file_read(const struct local_file *f)
{
	int fd;

	if (!S_ISREG(f->st.st_mode))
		return -EINVAL;
	fd = reopen_fd(f->fd, O_RDONLY | O_NONBLOCK | O_NOATIME);
	return fd == -EPERM ? reopen_fd(f->fd, O_RDONLY | O_NONBLOCK) : fd;
}

bool local_files_sample(int fd, uint64_t bytes, struct sample *ret)
{
	const size_t head = MIN(bytes, END_BYTES), tail = MIN(bytes - head, END_BYTES);
	_cleanup_free_ uint8_t *buf = malloc(2 * END_BYTES);
	uint8_t hash[MFS_HASH_SIZE];

	if (!buf || pread(fd, buf, head, 0) != (ssize_t)head ||
	    pread(fd, buf + head, tail, (off_t)(bytes - tail)) != (ssize_t)tail)
		return false;
	block_hash(buf, head + tail, hash);
	*ret = (struct sample){le_get64(hash), head + tail == bytes, !memchr(buf, 0, head + tail)};
	return true;
}

uint64_t local_files_sum(int fd, uint64_t bytes)
{
	_cleanup_free_ uint8_t *piece = malloc(PIECE_BYTES);
	uint64_t sum = 0;

	for (uint64_t at = 0; at < bytes; at += PIECE_BYTES) {
		const size_t len = MIN(bytes - at, PIECE_BYTES);

		if (!piece || pread(fd, piece, len, (off_t)at) != (ssize_t)len)
			return 0;
		sum = XXH3_64bits_withSeed(piece, len, sum);
	}
	return sum | 1;
}
