/* SPDX-License-Identifier: GPL-2.0-or-later */
/* FNV-1a, for short keys whose collisions harm nobody else. */
#ifndef MOSIX_COMMON_HASH_H
#define MOSIX_COMMON_HASH_H

#include <stddef.h>
#include <stdint.h>

#define HASH_START UINT64_C(0xcbf29ce484222325)

static inline uint64_t hash_more(uint64_t hash, const void *data, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const uint8_t *)data)[i]) * UINT64_C(0x100000001b3);
	return hash;
}

#endif
