/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Directories of which mosix-mfs knows every name, until somebody else changes them. The kernel
 * looks a name up before it creates it, and we answer that lookup ourselves. Such a directory is
 * new (MFS_GRANT_EMPTY), or we have listed it because only our jobs change it (MFS_GRANT_PARENT).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_KNOWN_DIRECTORIES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_KNOWN_DIRECTORIES_H

#include "mfsfuse/client/inodes/calls.h"

/* Starts tracking a directory that user @uid has just created, if the reply allows that. */
void known_dir_begin(struct inode *dir, struct grant_reply r, uint32_t uid);
/*
 * Counts a creation whose reply has delegated its directory's attributes. Returns a call that lists
 * the directory if that is due, or NULL. Send it with known_dir_take_listing().
 */
struct call *known_dir_count(const struct call *c);
void known_dir_take_listing(struct call *c, struct result *r);
/* Returns true if such a caller may be told that the name is absent. */
bool known_dir_rules_out(struct inode *dir, const char *name, uint32_t uid, bool has_log);

/* The rest needs the peer's lock, unless the inode is being freed. */

/* Records the name that the call may create. */
void known_dir_note(const struct call *c);
bool known_dir_is_new(const struct inode *dir);
/* True if the directory is new, we are busy filling such directories, and it lacks the name. */
bool known_dir_is_being_filled(const struct inode *dir, const char *name, uint32_t uid);
void known_dir_free(struct inode *dir);

#endif
