/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operation that reads symbolic links. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_SYMLINK_H
#define MOSIX_MFSFUSE_CLIENT_OPS_SYMLINK_H

#include "mfsfuse/client/inodes/calls.h"

void client_readlink(fuse_req_t req, fuse_ino_t ino);
/*
 * Sends a call that removes or replaces @name in @dir. If that is a symbolic link, it reads the
 * target first, for programs that hold the link with O_PATH.
 */
void send_removal(struct call *c, const struct inode *dir, const char *name, call_fn *done);

#endif
