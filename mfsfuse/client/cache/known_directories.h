/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * New directories (MFS_GRANT_EMPTY), of which mosix-mfs knows every name until somebody else
 * changes them. The kernel looks a name up before it creates it, and we answer that lookup.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_KNOWN_DIRECTORIES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_KNOWN_DIRECTORIES_H

#include "mfsfuse/client/inodes/calls.h"

/* Starts tracking a directory that user @uid has just created, if the reply allows that. */
void known_dir_begin(struct inode *dir, struct grant_reply r, uint32_t uid);
/* Returns true if such a caller may be told that the name is absent. */
bool known_dir_rules_out(struct inode *dir, const char *name, uint32_t uid);

/* The rest needs the peer's lock, unless the inode is being freed. */

/* Records the name that the call may create. */
void known_dir_note(const struct call *c);
void known_dir_free(struct inode *dir);

#endif
