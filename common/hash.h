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

static inline uint64_t hash_words(uint64_t hash, const uint64_t *words, size_t count)
{
	for (size_t i = 0; i < count; i++)
		for (unsigned int shift = 0; shift < 64; shift += 8)
			hash = hash_more(hash, &(uint8_t){(uint8_t)(words[i] >> shift)}, 1);
	return hash;
}

#endif
