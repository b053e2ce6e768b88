/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations on the contents of open files. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_DATA_H
#define MOSIX_MFSFUSE_CLIENT_OPS_DATA_H

#include "mfsfuse/client/inodes/calls.h"

/* Answers a READ with its result. */
void done_read(struct call *c, struct result *r);
void client_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void client_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
		  struct fuse_file_info *fi);
void client_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);
void client_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t len,
		      struct fuse_file_info *fi);
void client_lseek(fuse_req_t req, fuse_ino_t ino, off_t off, int whence, struct fuse_file_info *fi);
void client_copy(fuse_req_t req, fuse_ino_t ino_in, off_t off_in, struct fuse_file_info *fi_in,
		 fuse_ino_t ino_out, off_t off_out, struct fuse_file_info *fi_out, size_t len,
		 int flags);

#endif
