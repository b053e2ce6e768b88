/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the attributes of inodes, and gives them their handles in the protocol. */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_ATTRIBUTES_H
#define MOSIX_MFSFUSE_SERVER_SESSION_ATTRIBUTES_H

#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"

/* Call this once, after server.root is open. */
int handles_init(void);

/*
 * Gets the handle and attributes of @fd, which was found in @dir. With @hidden, describes it as an
 * empty directory.
 */
int inode_describe(struct session *s, int dir, int fd, bool hidden, struct mfs_attr *ret);
/* Gets the attributes only; ret->fh is all zero. */
int inode_stat(int fd, struct mfs_attr *ret);
/* Fills in the attributes for a handle of kind MFS_FH_EMPTY. */
void inode_stat_empty(const struct mfs_fh *fh, struct mfs_attr *ret);
/* True for /proc, /sys, /dev and /run. They are local to each node, and jobs have their own. */
bool name_is_hidden(const struct mfs_fh *dir, const char *name);
/* Puts the attributes of @fd, which is the request's own inode, into the reply. */
int request_put_attr(const struct request *rq, int fd, struct reply *rp);

#endif
