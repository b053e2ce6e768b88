/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the mount of a job's path, and walks the rest as the job's user; see job_tree.h. */
#include "ckpt/process/job_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"

const Worker__Mount *job_tree_mount_of(Worker__Mount *const *mounts, size_t count, const char *path)
{
	const Worker__Mount *best = NULL;

	for (size_t i = 0; i < count; i++) {
		const char *point = mounts[i]->mountpoint;

		if (path_is_within(path, point) &&
		    (!best || strlen(point) >= strlen(best->mountpoint)))
			best = mounts[i];
	}
	return best;
}

/* Cuts parts off the end of @path, which begins with "./", until it names a directory. */
static int open_nearest(int top, char *path)
{
	int dir = -ENOENT;

	for (char *end; dir == -ENOENT && (end = strrchr(path, '/'));) {
		*end = '\0';
		dir = open_resolved(top, path, O_PATH | O_DIRECTORY,
				    RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS);
	}
	return dir;
}

static bool is_on_later_mount(const struct mount_table *home, const Worker__Mount *m,
			      const char *path)
{
	for (size_t i = 0; home && i < home->count; i++) {
		const char *point = home->lines[i].point;

		if (path_is_within(path, point) && mount_point_is_valid(point) &&
		    (!m || strlen(point) > strlen(m->mountpoint)))
			return true;
	}
	return false;
}

int job_tree_at(const struct job_tree *tree, const char *path, int (*fn)(int dir, const char *name))
{
	_cleanup_fd_ int top = -1, dir = -1;
	const char *last = strrchr(path, '/');
	const Worker__Mount *m;
	char rest[PATH_MAX];
	int r, back;

	if (path[0] != '/' || !tree->root)
		return -ENOENT;
	snprintf(rest, sizeof(rest), "%.*s", (int)(last - path), path);
	m = job_tree_mount_of(tree->mounts, tree->mount_count, rest);
	if (is_on_later_mount(tree->home, m, rest))
		return -EXDEV;
	if (m)
		path += strlen(m->mountpoint);
	if ((size_t)snprintf(rest, sizeof(rest), ".%s", path) >= sizeof(rest))
		return -ENOENT;
	top = open(m ? m->source : tree->root, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (top < 0)
		return -errno;
	r = file_user_become(&tree->user);
	if (r == 0) {
		dir = open_nearest(top, rest);
		r = dir < 0 ? dir : fn(dir, last + 1);
	}
	back = file_user_become_root();
	return back < 0 ? back : r;
}
