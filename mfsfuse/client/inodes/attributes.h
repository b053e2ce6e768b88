/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts the attributes in a server's reply to those that the kernel gets. */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_ATTRIBUTES_H
#define MOSIX_MFSFUSE_CLIENT_INODES_ATTRIBUTES_H

#include "mfsfuse/client/transport/peers.h"

void attr_to_stat(const struct mfs_attr *a, struct stat *st);
/*
 * Makes the inode number of a file of @p unique across nodes and devices, because the kernel sees
 * all files on one device. Also sets its block size (common/mfs/disk_marks.h).
 */
void attr_mark(const struct peer *p, struct mfs_attr *a);
/* Reads attributes from a reply of @p, and marks them. */
void attr_get(const struct peer *p, struct unpacker *in, struct mfs_attr *ret);
/* Makes @ino unique in the same way; @dir has the attributes of its directory. */
uint64_t attr_ino(const struct peer *p, const struct mfs_attr *dir, uint64_t ino);

#endif
