/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations that open and release files and directories. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_OPEN_H
#define MOSIX_MFSFUSE_CLIENT_OPS_OPEN_H

#include "mfsfuse/client/inodes/open_files.h"

void client_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		   struct fuse_file_info *fi);
void client_tmpfile(fuse_req_t req, fuse_ino_t parent, mode_t mode, struct fuse_file_info *fi);
void client_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

#endif
