/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names that one user may not look up while the kernel knows them.
 *
 * The kernel looks a name up again, for whoever uses it. An error would make it forget the name for
 * everybody: what is mounted below would vanish, and processes would stand in deleted directories.
 * So the lookup succeeds, and what the user then asks about the inode itself gets the error. That
 * holds for as long as he may have a descriptor of it: until he finds the inode in an allowed way,
 * or the kernel forgets it; a later process in our place goes on with it.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DENIED_NAMES_H
#define MOSIX_MFSFUSE_CLIENT_DENIED_NAMES_H

#include "mfsfuse/client/client.h"

/* @err is a positive errno. EHOSTUNREACH: whether he may is not known; the server will be asked
 * when it is back. False: no room; the lookup has to fail. */
bool denied_add(const struct fuse_ctx *user, struct inode *i, int err);
/* The user has found it in a way that is allowed. */
void denied_remove(uint32_t uid, struct inode *i);
/* The kernel has forgotten it. */
void denied_forget(struct inode *i);
/* True if anybody is denied the inode: the kernel must then ask each time, or it would not notice
 * that he may use it by now. */
bool denied_any(const struct inode *i);
/* A positive errno, or 0. */
int denied_error(fuse_req_t req, struct inode *i);
/* Answers a request about the inode, and not about an open file, if it is denied. */
bool denied_answer(fuse_req_t req, fuse_ino_t ino);

/* The peer can be asked again. */
void denied_up(struct peer *p);
/* Takes over what an earlier process has noted, after the inodes. */
int denied_restore(void);

#endif
