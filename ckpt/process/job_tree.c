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

/* Returns the mount that holds the directory of @path, and in *ret_len the length of its point. */
static const struct job_tree_mount *find_mount(const struct job_tree *tree, const char *path,
					       size_t *ret_len)
{
	const struct job_tree_mount *best = NULL;

	for (size_t i = 0; i < tree->mount_count; i++) {
		const char *point = tree->mounts[i].mountpoint;
		const size_t len = strcmp(point, "/") == 0 ? 0 : strlen(point);

		if (strncmp(path, point, len) != 0 || path[len] != '/' || (best && len <= *ret_len))
			continue;
		best = &tree->mounts[i];
		*ret_len = len;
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

int job_tree_at(const struct job_tree *tree, const char *path, int (*fn)(int dir, const char *name))
{
	_cleanup_fd_ int top = -1, dir = -1;
	char rest[PATH_MAX];
	size_t len = 0;
	const struct job_tree_mount *m = find_mount(tree, path, &len);
	int r, back;

	if (!m || (size_t)snprintf(rest, sizeof(rest), ".%s", path + len) >= sizeof(rest))
		return -ENOENT;
	top = open(m->source, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (top < 0)
		return -errno;
	r = file_user_become(&tree->user);
	if (r == 0) {
		dir = open_nearest(top, rest);
		r = dir < 0 ? dir : fn(dir, strrchr(path, '/') + 1);
	}
	back = file_user_become_root();
	return back < 0 ? back : r;
}
