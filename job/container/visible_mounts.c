/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks to each mount point, and compares the mount's id; see visible_mounts.h. */
#include "job/container/visible_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/hash.h"
#include "common/system/child.h"
#include "common/word_list.h"

#define WALK_EVERY_MS 1000
#define KEYS_MAX 1024
#define TREES_MAX 64

static struct {
	int pidfd, pipe; /* of the child, or -1 */
	int64_t next_ms;
	uint64_t keys[KEYS_MAX]; /* of the mounts that the last child has reached */
	size_t count;
	char *trees[TREES_MAX + 1]; /* directories below a server that we have been asked for */
} walker = {.pidfd = -1, .pipe = -1};

/* The kernel uses an id again after an unmount. */
static uint64_t key_of(const struct mountinfo *m)
{
	return hash_more(HASH_START ^ m->id ^ (uint64_t)m->device << 32, m->point,
			 strlen(m->point));
}

static bool is_local(const char *type)
{
	static const char *const local[] = {"btrfs", "erofs", "ext2",    "ext3",     "ext4",
					    "f2fs",  "ramfs", "overlay", "squashfs", "tmpfs",
					    "vfat",  "xfs",   "zfs",     NULL};

	return word_list_has(local, type);
}

/* "/" does not count: without its server nothing on this node runs. */
static bool has_server_above(const struct mountinfo *above, const struct mountinfo *end,
			     const char *path)
{
	for (; above < end; above++)
		if (above->point[1] && path_is_within(path, above->point) &&
		    strcmp(path, above->point) != 0 && !is_local(above->type))
			return true;
	return false;
}

static bool is_below_server(const struct mount_table *table, const struct mountinfo *m)
{
	return has_server_above(table->lines, m, m->point);
}

static uint64_t key_of_tree(const char *path)
{
	return hash_more(HASH_START, path, strlen(path));
}

/* Returns 0 if @path is a directory without links, or a negative errno. */
static int walk_to_tree(const char *path, uint64_t resolve)
{
	_cleanup_fd_ int fd =
		open_resolved(AT_FDCWD, path, O_PATH | O_NOFOLLOW, RESOLVE_NO_SYMLINKS | resolve);
	struct statx st;

	if (fd < 0)
		return fd;
	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) < 0)
		return -errno;
	return S_ISDIR(st.stx_mode) ? 0 : -ENOTDIR;
}

/* Returns 1 if the path leads to @m, 0 if to another mount, or a negative errno. */
static int walk_to(const struct mountinfo *m, uint64_t resolve)
{
	_cleanup_fd_ int fd = open_resolved(AT_FDCWD, m->point, O_PATH | O_NOFOLLOW, resolve);
	struct statx st;

	if (fd < 0)
		return fd;
	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID, &st) < 0)
		return -errno;
	return !(st.stx_mask & STATX_MNT_ID) || st.stx_mnt_id == m->id;
}

static bool needs_walker(const struct mount_table *table, const struct mountinfo *m)
{
	return mount_type_has_user_files(m->type) && mount_point_is_valid(m->point) &&
	       is_below_server(table, m);
}

/* Our caller may have threads, so this must not allocate memory. */
static void walk_in_child(const struct mount_table *table, int out)
{
	for (const struct mountinfo *m = table->lines; m < table->lines + table->count; m++) {
		const uint64_t key = key_of(m);

		if (needs_walker(table, m) && walk_to(m, 0) > 0 &&
		    write(out, &key, sizeof(key)) < 0)
			return;
	}
	for (char *const *tree = walker.trees; *tree; tree++) {
		const uint64_t key = key_of_tree(*tree);

		if (walk_to_tree(*tree, 0) == 0 && write(out, &key, sizeof(key)) < 0)
			return;
	}
}

static void start_walker(const struct mount_table *table)
{
	struct child_setup setup = {
		.name = "mosix-walk", .dies_with_parent = true, .close_fds = true};
	int ends[2], pidfd;
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) < 0)
		return;
	setup.keep[0] = ends[1];
	pid = child_fork(&setup, &pidfd);
	if (pid == 0) {
		walk_in_child(table, ends[1]);
		_exit(0);
	}
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return;
	}
	walker.pidfd = pidfd;
	walker.pipe = ends[0];
	walker.next_ms = clock_ms() + WALK_EVERY_MS;
}

static void take_answers(void)
{
	const ssize_t len = read(walker.pipe, walker.keys, sizeof(walker.keys));
	siginfo_t info;

	walker.count = len < 0 ? 0 : (size_t)len / sizeof(*walker.keys);
	(void)waitid(P_PIDFD, (id_t)walker.pidfd, &info, WEXITED | WNOHANG);
	walker.pidfd = fd_close(walker.pidfd);
	walker.pipe = fd_close(walker.pipe);
}

void visible_mounts_refresh(const struct mount_table *table)
{
	bool is_needed = walker.trees[0];

	if (walker.pidfd >= 0 && fd_poll(walker.pidfd, POLLIN, 0))
		take_answers();
	if (walker.pidfd >= 0 || clock_ms() < walker.next_ms)
		return;
	for (size_t i = 0; !is_needed && i < table->count; i++)
		is_needed = needs_walker(table, &table->lines[i]);
	if (is_needed)
		start_walker(table);
}

bool visible_mounts_has_all(const struct mount_table *table)
{
	for (const struct mountinfo *m = table->lines; m < table->lines + table->count; m++)
		if (mount_type_has_user_files(m->type) && mount_point_is_valid(m->point) &&
		    (is_below_server(table, m) || walk_to(m, 0) <= 0))
			return false;
	return walker.pidfd < 0;
}

static bool was_reached(uint64_t key)
{
	for (size_t i = 0; i < walker.count; i++)
		if (walker.keys[i] == key)
			return true;
	return false;
}

bool visible_mounts_has(const struct mount_table *table, const struct mountinfo *m)
{
	const int r = walk_to(m, is_below_server(table, m) ? RESOLVE_CACHED : 0);

	return r == -EAGAIN ? was_reached(key_of(m)) : r > 0;
}

bool visible_mounts_has_tree(const struct mount_table *table, const char *path)
{
	size_t i = 0;
	int r;

	if (!has_server_above(table->lines, table->lines + table->count, path))
		return walk_to_tree(path, 0) == 0;
	while (walker.trees[i] && strcmp(walker.trees[i], path) != 0)
		i++;
	if (i < TREES_MAX && !walker.trees[i])
		walker.trees[i] = strdup(path);
	visible_mounts_refresh(table);
	r = walk_to_tree(path, RESOLVE_CACHED);
	return r == -EAGAIN ? was_reached(key_of_tree(path)) : r == 0;
}
