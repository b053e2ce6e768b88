/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hashes a block of a file. */
#ifndef MOSIX_MFSFUSE_WIRE_BLOCK_HASH_H
#define MOSIX_MFSFUSE_WIRE_BLOCK_HASH_H

#include <stddef.h>
#include <stdint.h>

#define MFS_HASH_SIZE 32u /* SHA-256 */

void block_hash(const uint8_t *block, size_t len, uint8_t ret[MFS_HASH_SIZE]);

#endif
