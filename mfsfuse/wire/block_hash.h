/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hash of MFS_OP_HASHES. */
#ifndef MOSIX_MFSFUSE_WIRE_BLOCK_HASH_H
#define MOSIX_MFSFUSE_WIRE_BLOCK_HASH_H

#include "mfsfuse/wire/wire.h"

void block_hash(const uint8_t *block, size_t len, uint8_t ret[MFS_HASH_SIZE]);

#endif
