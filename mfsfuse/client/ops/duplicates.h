/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A *duplicate* is this node's own file at the path of a sealed file of home, with the same size.
 * Only a block's hash shows that it has the same bytes. These functions wait for the local disk.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_DUPLICATES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_DUPLICATES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Returns a descriptor or a negative errno. The file and all directories above it must lie on a
 * local file system, belong to root, and be open to all. No symbolic link is followed.
 */
int duplicate_open(const char *path, uint64_t size);
/* Reads @len bytes from the start of a block. True if each block in @ret has the given hash. */
bool duplicate_read(int fd, uint64_t offset, size_t len, const uint8_t *hashes, uint8_t *ret);

#endif
