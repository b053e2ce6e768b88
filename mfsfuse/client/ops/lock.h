/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations on locks, and flush. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_LOCK_H
#define MOSIX_MFSFUSE_CLIENT_OPS_LOCK_H

#include "mfsfuse/client/base/mounts.h"

void client_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock);
void client_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
		  int sleep);
void client_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op);

#endif
