/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations on an inode's attributes. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_INODE_H
#define MOSIX_MFSFUSE_CLIENT_OPS_INODE_H

#include "mfsfuse/client/inodes/calls.h"

void client_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int to_set,
		    struct fuse_file_info *fi);
void client_access(fuse_req_t req, fuse_ino_t ino, int mask);
void client_statfs(fuse_req_t req, fuse_ino_t ino);
/* Answers with the attributes at the start of the reply. */
void done_attr(struct call *c, struct result *r);

#endif
