/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * In mosix-mfs-inotify: repeats another node's change on the mount, so that the kernel notifies the
 * watchers. See replay.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/file_user.h"
#include "mfsfuse/client/inotify/scan_and_replay.h"

/* Switches to the replay user. The flags in the uid tell mosix-mfs how to answer. */
static void become_replay_user(uint32_t flags)
{
	file_user_set_uid(REPLAY_UID | flags);
}

/* Opens the inode with that id by its kernel handle; see FUSE_HANDLE_TYPE for the layout. */
static int open_inode(int mount, uint64_t inode)
{
	union {
		struct file_handle fh;
		char room[sizeof(struct file_handle) + 12];
	} u = {.fh = {.handle_bytes = 12, .handle_type = FUSE_HANDLE_TYPE}};
	const uint32_t words[3] = {(uint32_t)(inode >> 32), (uint32_t)inode, 1};

	memcpy(u.fh.f_handle, words, sizeof(words));
	return open_by_handle_at(mount, &u.fh, O_PATH | O_CLOEXEC);
}

/* ------------------------------------------------------------------ names */

/* Returns 0 or a negative errno. */
static int create_name(int dir, const char *name, bool is_dir)
{
	static const mode_t types[] = {S_IFREG, S_IFIFO, S_IFSOCK};

	if (is_dir)
		return mkdirat(dir, name, 0700) < 0 ? -errno : 0;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		if (mknodat(dir, name, types[i] | 0600, 0) == 0)
			return 0;
		if (errno != ENOTSUP)
			return -errno;
	}
	return symlinkat("-", dir, name) < 0 ? -errno : 0;
}

/*
 * The kernel cannot report the creation of a name that a program has found already. IN_ATTRIB at
 * least makes the directory's watchers look at it; tail -F would otherwise never watch its new
 * file.
 */
static void point_at_name(int dir, const char *name)
{
	_cleanup_fd_ int fd = -1;

	become_replay_user(REPLAY_UNWATCHED);
	fd = open_resolved(dir, name, O_PATH | O_NOFOLLOW, RESOLVE_NO_XDEV);
	if (fd >= 0)
		(void)utimensat(fd, "", NULL, AT_EMPTY_PATH);
}

static int open_elsewhere(int mount)
{
	return openat(mount, REPLAY_ELSEWHERE, O_PATH | O_CLOEXEC);
}

static void change_name(int mount, int dir, const struct change *c)
{
	_cleanup_fd_ int other = -1;
	const bool is_dir = c->mask & IN_ISDIR;
	const uint32_t flags = REPLAY_NAMES | (is_dir ? REPLAY_DIR : 0);

	if (c->new_inode) {
		other = open_inode(mount, c->new_inode);
		become_replay_user(flags);
		(void)renameat(dir, c->name, other, c->new_name);
	} else if (c->mask & IN_MOVED_FROM) {
		become_replay_user(flags | REPLAY_GONE | REPLAY_UNKNOWN);
		other = open_elsewhere(mount);
		(void)renameat(dir, c->name, other, REPLAY_SOMETHING);
	} else if (c->mask & IN_MOVED_TO) {
		become_replay_user(flags | REPLAY_UNKNOWN);
		other = open_elsewhere(mount);
		(void)renameat(other, REPLAY_SOMETHING, dir, c->name);
	} else if (c->mask & IN_CREATE) {
		become_replay_user(flags);
		if (create_name(dir, c->name, is_dir) == -EEXIST)
			point_at_name(dir, c->name);
	}
}

static void remove_name(int dir, const struct change *c)
{
	const bool is_dir = c->mask & IN_ISDIR;

	become_replay_user(REPLAY_NAMES | REPLAY_GONE | (is_dir ? REPLAY_DIR : 0));
	(void)unlinkat(dir, c->name, is_dir ? AT_REMOVEDIR : 0);
}

/*
 * Notifies watchers of the inode itself. A directory is not renamed, as it can have only one name.
 */
static void change_self(int mount, const struct change *c)
{
	const bool is_dir = c->mask & IN_ISDIR;
	_cleanup_fd_ int other = -1;
	char name[32];

	snprintf(name, sizeof(name), "%" PRIx64, c->inode);
	become_replay_user(REPLAY_NAMES | (is_dir ? REPLAY_DIR : 0));
	other = open_elsewhere(mount);
	if (c->mask & IN_DELETE_SELF)
		(void)unlinkat(other, name, is_dir ? AT_REMOVEDIR : 0);
	else if (!is_dir)
		(void)renameat(other, name, other, REPLAY_SOMETHING);
}

/* ------------------------------------------------------------------ contents */

static void close_written(int fd)
{
	_cleanup_fd_ int written = -1;
	struct stat st;

	if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
		return;
	written = open(fd_link(fd).s, O_WRONLY | O_CLOEXEC);
}

static void change_file(int dir, const struct change *c)
{
	static const struct timespec modified[2] = {{.tv_nsec = UTIME_OMIT},
						    {.tv_nsec = UTIME_NOW}};
	_cleanup_fd_ int child = -1;
	int fd = dir;

	become_replay_user(0);
	if (*c->name) {
		/* Do not cross into a mount: that would be another file. */
		child = open_resolved(dir, c->name, O_PATH | O_NOFOLLOW, RESOLVE_NO_XDEV);
		fd = child;
	}
	if (fd < 0)
		return;
	if (c->mask & IN_MODIFY)
		(void)utimensat(fd, "", modified, AT_EMPTY_PATH);
	/* Setting both times generates IN_ATTRIB. */
	if (c->mask & IN_ATTRIB)
		(void)utimensat(fd, "", NULL, AT_EMPTY_PATH);
	if (c->mask & IN_CLOSE_WRITE)
		close_written(fd);
}

void inotify_replay(const char *mountpoint, const struct change *c)
{
	_cleanup_fd_ int mount = open(mountpoint, O_RDONLY | O_DIRECTORY | O_CLOEXEC), dir = -1;

	dir = open_inode(mount, c->inode);
	if (dir < 0)
		return;
	if (*c->name)
		change_name(mount, dir, c);
	if (c->mask & (IN_MODIFY | IN_ATTRIB | IN_CLOSE_WRITE))
		change_file(dir, c);
	if (*c->name && c->mask & IN_DELETE)
		remove_name(dir, c);
	if (c->mask & (IN_DELETE_SELF | IN_MOVE_SELF))
		change_self(mount, c);
	file_user_set_uid(0);
}
