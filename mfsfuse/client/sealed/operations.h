/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sealed mount: a second FUSE connection, on which the kernel checks permissions, and opens and
 * closes files by itself. Jobs read their home's system trees through it (doc/files.md).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_OPERATIONS_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_OPERATIONS_H

#include "mfsfuse/client/base/mounts.h"

/* Returns the table of the ordinary mount, with the operations that differ on this mount. */
struct fuse_lowlevel_ops sealed_operations(const struct fuse_lowlevel_ops *ordinary);
/* Call it once the files of an earlier process are restored. Returns 0 or a negative errno. */
int sealed_start(int epoll_fd);

#endif
