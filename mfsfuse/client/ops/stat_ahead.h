/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fetches the attributes of a directory's files only if a program uses them.
 *
 * Attributes make a listing many times as slow, and "find -name" needs none. So a first listing
 * brings only names. When lookups of its files follow, each one that misses the cache of names
 * fills it with a further batch of entries. Later listings of that directory, and those of that
 * thread, bring attributes at once.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_STAT_AHEAD_H
#define MOSIX_MFSFUSE_CLIENT_OPS_STAT_AHEAD_H

#include "mfsfuse/client/inodes/calls.h"

/* Returns true, and records that, if the batch of entries at @offset shall lack attributes. */
bool stat_ahead_defer(const struct inode *dir, pid_t tid, uint64_t offset);
/* Counts a file that the server has looked up or created in @dir. */
void stat_ahead_count(const struct inode *dir);
/* Sends a LOOKUP, after fetching a batch of its directory if one is due. */
void stat_ahead_send(struct call *lookup, call_fn *done);
/* Drops the record of a directory that the kernel has forgotten. */
void stat_ahead_forget(const struct inode *dir);

#endif
