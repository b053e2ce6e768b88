/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers under which path a client has found a file that has several hard links. A handle names
 * only the inode, but the exports apply to paths. The table is bounded: it drops the oldest path.
 * All functions are thread-safe.
 */
#ifndef MOSIX_MFSFUSE_SERVER_FILES_LINK_PATHS_H
#define MOSIX_MFSFUSE_SERVER_FILES_LINK_PATHS_H

#include <limits.h>

#include "mfsfuse/server/session/session.h"
#include "mfsfuse/wire/wire.h"

/* This is a hash key, so it must have no padding. */
struct link_key {
	struct mfs_fh fh;
	uint32_t node, home;
};

void link_path_set(const struct session *s, const struct mfs_fh *fh, const char *path);
/* Gets the remembered path. Returns false if there is none, or if it no longer leads to @fd. */
bool link_path_find(const struct session *s, const struct mfs_fh *fh, int fd, char ret[PATH_MAX]);

/* For an upgrade. @fn gets the oldest path first, and must not use this module. */
void link_paths_each(void (*fn)(void *arg, const struct link_key *key, const char *path),
		     void *arg);
void link_path_add(const struct link_key *key, const char *path);

#endif
