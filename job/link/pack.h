/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes small little-endian records into a growing buffer, and reads them back with bounds checks.
 * The job link and mosix-init use this instead of protobuf. Errors are sticky, so the caller checks
 * once, at the end.
 */
#ifndef MOSIX_JOB_LINK_PACK_H
#define MOSIX_JOB_LINK_PACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct packer {
	uint8_t *data;    /* the owner frees it */
	size_t len, size; /* bytes written and allocated */
	bool failed;      /* out of memory */
};

void pack_raw(struct packer *p, const void *data, size_t len);
void pack_uint(struct packer *p, uint64_t v, unsigned int bytes);

static inline void pack_u8(struct packer *p, uint8_t v)
{
	pack_uint(p, v, 1);
}

static inline void pack_u32(struct packer *p, uint32_t v)
{
	pack_uint(p, v, 4);
}

static inline void pack_u64(struct packer *p, uint64_t v)
{
	pack_uint(p, v, 8);
}

/* Writes a u32 length, then the bytes. */
void pack_blob(struct packer *p, const void *data, size_t len);

struct unpacker {
	const uint8_t *data;
	size_t len;  /* bytes left to read */
	bool failed; /* the input was too short, or a value was out of range */
};

uint64_t unpack_uint(struct unpacker *u, unsigned int bytes); /* returns 0 after a failure */

static inline uint8_t unpack_u8(struct unpacker *u)
{
	return (uint8_t)unpack_uint(u, 1);
}

static inline bool unpack_bool(struct unpacker *u)
{
	return unpack_uint(u, 1) != 0;
}

static inline uint32_t unpack_u32(struct unpacker *u)
{
	return (uint32_t)unpack_uint(u, 4);
}

static inline uint64_t unpack_u64(struct unpacker *u)
{
	return unpack_uint(u, 8);
}

/* Returns a pointer to the next @len bytes of the input, or NULL. */
const uint8_t *unpack_raw(struct unpacker *u, size_t len);
/*
 * Returns a pointer to the next blob in the input. A blob longer than @max bytes is a failure and
 * sets *@ret_len to 0.
 */
const uint8_t *unpack_blob(struct unpacker *u, size_t max, size_t *ret_len);

#endif
