/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements findings.h. Users may own parts of the trees, so the walk follows no link, enters no
 * other mount, and reads only names and attributes.
 */
#include "mfsfuse/server/survey/findings.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/fanotify.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "mfsfuse/server/base/fds.h"

/* Each mark keeps an inode in the kernel's memory. */
#define DIRECTORIES_MAX 50000
#define DEPTH_MAX 64

struct walk {
	struct findings *f;
	struct change_queue *changes;
	char path[PATH_MAX];
	unsigned int depth;
	struct level {
		DIR *dir;
		size_t path_len;
	} levels[DEPTH_MAX];
};

/* ------------------------------------------------------------------ writers */

void findings_unseal(struct findings *f, const char *path, const char *reason)
{
	const uint32_t trees = system_trees_around(path);

	if (trees & ~f->unsealed)
		log_info("A system tree is not sealed, because %s %s", path, reason);
	f->unsealed |= trees;
}

static void add_writer(struct findings *f, const char *path, uint32_t id, bool is_group)
{
	const uint32_t trees = system_trees_around(path);
	uint32_t i = 0;

	while (i < f->writer_count &&
	       (f->writers[i].id != id || f->writers[i].is_group != is_group))
		i++;
	if (i == FINDINGS_WRITERS_MAX) {
		findings_unseal(f, path, "has yet another writer");
		return;
	}
	if (i == f->writer_count)
		f->writers[f->writer_count++] = (struct tree_writer){0, id, is_group};
	if (trees & ~f->writers[i].trees)
		log_info("A system tree is not sealed for %s %u, who may change %s",
			 is_group ? "group" : "user", id, path);
	f->writers[i].trees |= trees;
}

static bool has_acl(int dir, const char *name)
{
	_cleanup_fd_ int fd = open_resolved(dir, name, O_PATH, RESOLVE_NO_SYMLINKS);

	return fd >= 0 && has_xattr(fd, "system.posix_acl_access");
}

/* With an ACL, the group's bits limit all its entries. */
static void add_writers(struct walk *w, int dir, const char *name, const struct statx *st)
{
	if (st->stx_uid)
		add_writer(w->f, w->path, st->stx_uid, false);
	if (st->stx_mode & S_IWOTH)
		findings_unseal(w->f, w->path, "is writable for everybody");
	else if (st->stx_mode & S_IWGRP && has_acl(dir, name))
		findings_unseal(w->f, w->path, "has an ACL that allows writing");
	else if (st->stx_mode & S_IWGRP)
		add_writer(w->f, w->path, st->stx_gid, true);
}

/* ------------------------------------------------------------------ the walk */

bool findings_watch(struct change_queue *changes, int dir)
{
	const uint64_t mask =
		FAN_CREATE | FAN_MOVED_TO | FAN_ATTRIB | FAN_ONDIR | FAN_EVENT_ON_CHILD;

	return change_queue_watch(changes, FAN_MARK_INODE, mask, dir) == 0;
}

/* @path lies in at least one system tree. */
static int last_tree_around(const char *path)
{
	return 31 - __builtin_clz(system_trees_around(path));
}

static bool is_top(const char *path)
{
	return !strchr(path + 1, '/');
}

/* The sealed mount gains nothing without delegations, and cannot refuse an execve(). */
static bool is_suitable_mount(int dir)
{
	struct object_key key;
	struct statvfs v;

	return object_key(dir, &key) == 0 && fstatvfs(dir, &v) == 0 && !(v.f_flag & ST_NOEXEC);
}

static void descend(struct walk *w, int dir, const char *name)
{
	_cleanup_fd_ int fd =
		open_resolved(dir, name, O_PATH | O_DIRECTORY,
			      RESOLVE_NO_SYMLINKS | (is_top(w->path) ? 0 : RESOLVE_NO_XDEV));
	DIR *entries;

	/* An event reports what has taken its place. */
	if (fd == -ENOENT || fd == -ENOTDIR || fd == -ELOOP)
		return;
	if (w->depth == DEPTH_MAX ||
	    w->f->directories[last_tree_around(w->path)]++ >= DIRECTORIES_MAX)
		findings_unseal(w->f, w->path, "lies in too large a tree");
	else if (is_top(w->path) && !is_suitable_mount(fd))
		findings_unseal(w->f, w->path, "has an unsuitable file system");
	else if (fd < 0 || !findings_watch(w->changes, fd) || fd_opendir(fd, ".", &entries) < 0)
		findings_unseal(w->f, w->path, "cannot be watched");
	else
		w->levels[w->depth++] = (struct level){entries, strlen(w->path)};
}

/* True if the path lies in a tree that may still be sealed, or holds such trees. */
static bool matters(const struct walk *w)
{
	return system_trees_around(w->path) & ~w->f->unsealed || system_tree_at(w->path);
}

/* The first @len bytes of w->path name @dir. */
static void examine(struct walk *w, int dir, size_t len, const char *name)
{
	struct statx st;

	w->path[len] = '\0';
	w->f->filled |= system_trees_around(w->path);
	if ((size_t)snprintf(w->path + len, PATH_MAX - len, "/%s", name) >= PATH_MAX - len) {
		findings_unseal(w->f, w->path, "has too long a path");
		return;
	}
	if (!matters(w) ||
	    statx(dir, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC,
		  STATX_TYPE | STATX_MODE | STATX_UID | STATX_GID, &st) < 0 ||
	    S_ISLNK(st.stx_mode))
		return;
	/* A job has a mount of its own for each mount inside a tree. */
	if (st.stx_attributes & STATX_ATTR_MOUNT_ROOT && !is_top(w->path) && strcmp(name, ".") != 0)
		return;
	add_writers(w, dir, name, &st);
	if (S_ISDIR(st.stx_mode) && w->changes)
		descend(w, dir, name);
}

void findings_add(struct findings *f, int dir, const char *dir_path, const char *name,
		  struct change_queue *changes)
{
	struct walk w = {.f = f, .changes = changes};

	strlcpy(w.path, dir_path[1] ? dir_path : "", sizeof(w.path));
	examine(&w, dir, strlen(w.path), name);
	while (w.depth) {
		const struct level *l = &w.levels[w.depth - 1];
		const struct dirent *e = readdir(l->dir);

		if (!e)
			closedir(w.levels[--w.depth].dir);
		else if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
			examine(&w, dirfd(l->dir), l->path_len, e->d_name);
	}
}
