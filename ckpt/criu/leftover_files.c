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
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <linux/openat2.h>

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
static void remove_links_to_file(pid_t pid, int files, const char *name, int root)
{
	char path[PATH_MAX + 1] = ".";
	_cleanup_fd_ int file = -1, dir = -1;
	struct stat st;
	ssize_t n;
	char *last;

	n = readlinkat(files, name, path + 1, sizeof(path) - 2);
	if (n <= 0 || path[1] != '/')
		return;
	path[n + 1] = '\0';
	file = openat(files, name, O_PATH | O_CLOEXEC);
	path[proc_name_length(path)] = '\0';
	last = strrchr(path, '/');
	*last++ = '\0';
	if (file >= 0 && tasks_become_user_of(pid) == 0 && fstat(file, &st) == 0 &&
	    S_ISREG(st.st_mode) && st.st_nlink)
		dir = leftover_open_dir(root, path);
	if (dir >= 0 && !is_same_file(dir, last, &st))
		remove_links_in(dir, &st);
	(void)file_user_become_root();
}

static void remove_links_of_process(pid_t pid, const char *kind, int root)
{
	_cleanup_dir_ DIR *d = opendir(proc_path(pid, "%s", kind).s);
	struct dirent *e;

	while (d && (e = readdir(d)))
		if (e->d_name[0] != '.')
			remove_links_to_file(pid, dirfd(d), e->d_name, root);
}

void leftover_remove_links(pid_t init, const char *cgroup)
{
	_cleanup_free_ pid_t *pids = NULL;
	int n = tasks_list(cgroup, &pids);
	_cleanup_fd_ int root = leftover_open_root(init);

	for (int i = 0; root >= 0 && i < n; i++) {
		remove_links_of_process(pids[i], "fd", root);
		remove_links_of_process(pids[i], "map_files", root);
	}
}
