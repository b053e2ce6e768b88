/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the ioctls and lock requests with which a move inspects a job's files. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_IOCTL_H
#define MOSIX_MFSFUSE_CLIENT_OPS_IOCTL_H

#include "mfsfuse/client/base/mounts.h"

/* True if the caller is root, or an inspector. */
bool ioctl_is_from_mosix(fuse_req_t req);
void client_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int cmd, void *arg,
		  struct fuse_file_info *fi, unsigned int flags, const void *in, size_t in_len,
		  size_t out_len);
/* Records and answers the F_SETLK request @lock, and returns true, if it is a MFS_LOCK_MARKER. */
bool answer_lock_marker(fuse_req_t req, const struct fuse_file_info *fi, const struct flock *lock);
/* Answers and returns true if the F_GETLK request @lock is a probe (MFS_LOCK_PROBE). */
bool answer_lock_probe(fuse_req_t req, const struct fuse_file_info *fi, struct flock *lock);

#endif
