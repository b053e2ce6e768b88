/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts the attributes in a server's reply to those that the kernel gets. */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_ATTRIBUTES_H
#define MOSIX_MFSFUSE_CLIENT_INODES_ATTRIBUTES_H

#include "mfsfuse/client/transport/peers.h"

void attr_to_stat(const struct mfs_attr *a, struct stat *st);
/*
 * Reads attributes from a reply of @p. Makes the inode number unique across nodes and devices,
 * because the kernel sees all files on one device.
 */
void attr_get(const struct peer *p, struct unpacker *in, struct mfs_attr *ret);
/* Makes @ino unique in the same way; @dir has the attributes of its directory. */
uint64_t attr_ino(const struct peer *p, const struct mfs_attr *dir, uint64_t ino);

#endif
