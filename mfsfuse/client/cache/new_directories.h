/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Directories that this client has made (MFS_GRANT_EMPTY). The kernel looks a name up before it
 * makes it. As long as nobody else has changed such a directory, we know every name in it and
 * answer that lookup ourselves.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_NEW_DIRECTORIES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_NEW_DIRECTORIES_H

#include "mfsfuse/client/client.h"

/* User @uid has made the directory, and it is empty. */
void made_begin(struct inode *dir, uint32_t uid);
/* Notes the name that the call may make. With the peer's lock. */
void made_note(const struct call *c);
/* True if the name is known not to be there, and the user may know that. */
bool made_lacks(struct inode *dir, const char *name, uint32_t uid);
/* With the peer's lock, unless nobody knows the inode any more. */
void made_free(struct inode *dir);

#endif
