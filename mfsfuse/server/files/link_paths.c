/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the paths of files with several links in a hash table, oldest first. See link_paths.h. */
#include "mfsfuse/server/files/link_paths.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <linux/openat2.h>

#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/wire/hash_table.h"

#define PATHS_MAX 16384u

struct link_path {
	struct link_key key;
	UT_hash_handle hh;
	char path[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the table */
static struct link_path *paths;

void link_path_add(const struct link_key *key, const char *path)
{
	struct link_path *p = calloc(1, sizeof(*p) + strlen(path) + 1), *old;

	if (!p)
		return;
	p->key = *key;
	memcpy(p->path, path, strlen(path) + 1);
	pthread_mutex_lock(&lock);
	HASH_FIND(hh, paths, &p->key, sizeof(p->key), old);
	if (!old && HASH_COUNT(paths) >= PATHS_MAX)
		old = paths;
	if (old)
		HASH_DEL(paths, old);
	HASH_ADD(hh, paths, key, sizeof(p->key), p);
	if (!p->hh.tbl)
		free(p);
	pthread_mutex_unlock(&lock);
	free(old);
}

void link_path_set(const struct session *s, const struct mfs_fh *fh, const char *path)
{
	link_path_add(&(struct link_key){*fh, s->node, s->home}, path);
}

void link_paths_each(void (*fn)(void *arg, const struct link_key *key, const char *path), void *arg)
{
	LOCK_SCOPE(&lock);
	for (const struct link_path *p = paths; p; p = p->hh.next)
		fn(arg, &p->key, p->path);
}

static bool leads_to(const char *path, int fd)
{
	_cleanup_fd_ int found =
		open_resolved(AT_FDCWD, path, O_PATH | O_NOFOLLOW, RESOLVE_NO_SYMLINKS);
	struct stat a, b;

	return found >= 0 && fstat(found, &a) == 0 && fstat(fd, &b) == 0 && a.st_dev == b.st_dev &&
	       a.st_ino == b.st_ino;
}

bool link_path_find(const struct session *s, const struct mfs_fh *fh, int fd, char ret[PATH_MAX])
{
	const struct link_key key = {*fh, s->node, s->home};
	const struct link_path *p;

	pthread_mutex_lock(&lock);
	HASH_FIND(hh, paths, &key, sizeof(key), p);
	snprintf(ret, PATH_MAX, "%s", p ? p->path : "");
	pthread_mutex_unlock(&lock);
	return *ret && leads_to(ret, fd);
}
