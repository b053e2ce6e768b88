/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations that create, remove and rename names. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_NAMES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_NAMES_H

#include "mfsfuse/client/base/mounts.h"

void client_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev);
void client_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);
void client_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name);
void client_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name);
void client_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void client_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);
void client_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t parent2,
		   const char *name2, unsigned int flags);

#endif
