/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Detects walks through directory trees, during which a job must not move; see tree_walks.c. */
#ifndef MOSIX_CKPT_MOVABLE_TREE_WALKS_H
#define MOSIX_CKPT_MOVABLE_TREE_WALKS_H

#include <sys/types.h>

#include "ckpt/process/snapshot.h"
#include "common/err.h"

/* True if the directory @h, whose fdinfo is @info, is being read. @ret then gets its name. */
bool walk_is_open(struct holding *h, const char *info, struct err *ret);
/* True if that directory has been read in part. */
bool walk_is_within_listing(struct holding *h, const char *info);

enum walk_begun { WALK_NOT_BEGUN, WALK_PERHAPS_BEGUN, WALK_AT_FILE, WALK_BEGUN };

/*
 * Tells whether a thread of the stopped process has just stat()ed a directory (WALK_BEGUN), or may
 * be between the stat() of a file's name and the fstat() of that file (WALK_AT_FILE).
 */
enum walk_begun walk_begun(pid_t pid);

#endif
