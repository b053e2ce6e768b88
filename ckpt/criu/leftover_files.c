/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Removes criu's temporary files (see leftover_files.h): ghost files by name, and links by
 * comparing inodes.
 */
#include "ckpt/criu/leftover_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

/* ------------------------------------------------------------------ by name */

int leftover_open_root(pid_t init)
{
	const int fd = open(proc_path(init, "root").s, O_PATH | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

int leftover_open_dir(int root, const char *path)
{
	return open_resolved(root, path, O_PATH | O_DIRECTORY,
			     RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);
}

static int remove_name(int dir, const char *name)
{
	return unlinkat(dir, name, 0) < 0 ? -errno : 0;
}

void leftover_remove(const char *list, size_t len, const struct job_tree *tree)
{
	size_t n;

	for (size_t i = 0; i < len; i += n + 1) {
		n = strnlen(list + i, len - i);
		if (i + n < len)
			(void)job_tree_at(tree, list + i, remove_name);
	}
}

/* ------------------------------------------------------------------ links of a dump */

static bool is_same_file(int dir, const char *name, const struct stat *st)
{
	struct stat other;

	return fstatat(dir, name, &other, AT_SYMLINK_NOFOLLOW) == 0 && other.st_ino == st->st_ino &&
	       other.st_dev == st->st_dev;
}

static void remove_links_in(int dir, const struct stat *st)
{
	_cleanup_dir_ DIR *d = NULL;
	struct dirent *e;

	if (fd_opendir(dir, ".", &d) < 0)
		return;
	while ((e = readdir(d)))
		if (strncmp(e->d_name, LEFTOVER_LINK, strlen(LEFTOVER_LINK)) == 0 &&
		    is_same_file(dir, e->d_name, st))
			unlinkat(dir, e->d_name, 0);
}

/* Removes criu's links to an open or mapped file that has lost the name by which it was opened. */
static void remove_links_to_file(struct holding *h, int root)
{
	char path[PATH_MAX + 1];
	_cleanup_fd_ int file = -1, dir = -1;
	struct stat st;
	char *last;

	if (!holding_is(h, "/"))
		return;
	snprintf(path, sizeof(path), ".%s", holding_name(h));
	file = open(holding_link(h).s, O_PATH | O_CLOEXEC);
	path[proc_name_length(path)] = '\0';
	last = strrchr(path, '/');
	*last++ = '\0';
	if (file >= 0 && tasks_become_user_of(h->pid) == 0 && fstat(file, &st) == 0 &&
	    S_ISREG(st.st_mode) && st.st_nlink)
		dir = leftover_open_dir(root, path);
	if (dir >= 0 && !is_same_file(dir, last, &st))
		remove_links_in(dir, &st);
	(void)file_user_become_root();
}

void leftover_remove_links(pid_t init, const char *cgroup)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(cgroup);
	_cleanup_fd_ int root = leftover_open_root(init);

	for (struct holding *h = NULL;
	     root >= 0 && snapshot_next(s, HOLDS_DESCRIPTOR | HOLDS_MAPPING, &h);)
		remove_links_to_file(h, root);
}
