/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations on extended attributes. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_XATTR_H
#define MOSIX_MFSFUSE_CLIENT_OPS_XATTR_H

#include "mfsfuse/client/inodes/calls.h"

void done_xattr(struct call *c, struct result *r);
void client_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name, const char *value,
		     size_t size, int flags);
void client_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size);
void client_listxattr(fuse_req_t req, fuse_ino_t ino, size_t size);
void client_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name);

#endif
