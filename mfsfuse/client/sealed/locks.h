/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The operations of the sealed mount that need the caller's open file description. Finding that can
 * take long (descriptions.h), so threads of their own do it, and reads never wait for them.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_LOCKS_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_LOCKS_H

#include "mfsfuse/client/base/mounts.h"

void sealed_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock);
void sealed_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
		  int sleep);
void sealed_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op);
void sealed_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int cmd, void *arg,
		  struct fuse_file_info *fi, unsigned int flags, const void *in, size_t in_len,
		  size_t out_len);

#endif
