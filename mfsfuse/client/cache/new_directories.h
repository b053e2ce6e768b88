/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Directories that this mosix-mfs has created (MFS_GRANT_EMPTY). The kernel looks a name up before
 * it creates it. Until somebody else changes such a directory, we know every name in it and answer
 * that lookup ourselves.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_NEW_DIRECTORIES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_NEW_DIRECTORIES_H

#include "mfsfuse/client/client.h"

/* Starts tracking an empty directory that user @uid has just created. */
void new_dir_begin(struct inode *dir, uint32_t uid);
/* Records the name that the call may create. Needs the peer's lock. */
void new_dir_note(const struct call *c);
/* Returns true if the name is known to be absent and the user may know that. */
bool new_dir_lacks(struct inode *dir, const char *name, uint32_t uid);
/* Stops tracking the directory. Needs the peer's lock, unless the inode is being freed. */
void new_dir_free(struct inode *dir);

#endif
