/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes little-endian records and reads them back with bounds checks, where protobuf is too heavy
 * or the layout is fixed. Errors are sticky, so the caller checks once, at the end. All of it is
 * inline and needs only the C library, so that every layer and every program can use it.
 */
#ifndef MOSIX_COMMON_PACK_H
#define MOSIX_COMMON_PACK_H

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/array.h"

/* ------------------------------------------------------------------ at a known offset */

/* Writes the lowest @bytes (at most 8) of @v to @p, which need not be aligned. */
static inline void le_put(void *p, uint64_t v, unsigned int bytes)
{
	v = htole64(v);
	memcpy(p, &v, bytes);
}

static inline uint64_t le_get(const void *p, unsigned int bytes)
{
	uint64_t v = 0;

	memcpy(&v, p, bytes);
	return le64toh(v);
}

static inline uint16_t le_get16(const void *p)
{
	return (uint16_t)le_get(p, 2);
}

static inline uint32_t le_get32(const void *p)
{
	return (uint32_t)le_get(p, 4);
}

static inline uint64_t le_get64(const void *p)
{
	return le_get(p, 8);
}

/* ------------------------------------------------------------------ writing in sequence */

/* A zeroed packer grows on the heap, and its owner frees @data. See also packer_on(). */
struct packer {
	uint8_t *data;
	size_t len, size; /* bytes written and available */
	bool fixed;       /* @data is the caller's buffer, and cannot grow */
	bool failed;      /* something did not fit; nothing has been written since */
};

/* Returns a packer that fills the caller's buffer of @size bytes. */
static inline struct packer packer_on(void *buf, size_t size)
{
	return (struct packer){.data = buf, .size = size, .fixed = true};
}

static inline void pack_raw(struct packer *p, const void *data, size_t len)
{
	if (p->failed || !len)
		return;
	if (len > p->size - p->len && (p->fixed || len > SIZE_MAX - p->len ||
				       ARRAY_RESERVE(p->data, p->size, p->len + len) < 0)) {
		p->failed = true;
		return;
	}
	memcpy(p->data + p->len, data, len);
	p->len += len;
}

/* Writes the lowest @bytes (at most 8) of @v. */
static inline void pack_uint(struct packer *p, uint64_t v, unsigned int bytes)
{
	v = htole64(v);
	pack_raw(p, &v, bytes);
}

static inline void pack_u8(struct packer *p, uint8_t v)
{
	pack_uint(p, v, 1);
}

static inline void pack_u16(struct packer *p, uint16_t v)
{
	pack_uint(p, v, 2);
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
static inline void pack_blob(struct packer *p, const void *data, size_t len)
{
	pack_u32(p, (uint32_t)len);
	pack_raw(p, data, len);
}

/* ------------------------------------------------------------------ reading in sequence */

struct unpacker {
	const uint8_t *data;
	size_t len;  /* bytes left to read */
	bool failed; /* the input was too short, or a value was out of range */
};

/* Returns a pointer to the next @len bytes of the input, or NULL. */
static inline const uint8_t *unpack_raw(struct unpacker *u, size_t len)
{
	const uint8_t *data = u->data;

	if (u->failed || u->len < len) {
		u->failed = true;
		return NULL;
	}
	u->data += len;
	u->len -= len;
	return data;
}

/* Copies the next @len bytes to @ret. After a failure it fills @ret with zeros. */
static inline void unpack_copy(struct unpacker *u, void *ret, size_t len)
{
	const uint8_t *data = unpack_raw(u, len);

	if (data)
		memcpy(ret, data, len);
	else
		memset(ret, 0, len);
}

/* Reads a number of at most 8 @bytes. Returns 0 after a failure. */
static inline uint64_t unpack_uint(struct unpacker *u, unsigned int bytes)
{
	const uint8_t *data = unpack_raw(u, bytes);

	return data ? le_get(data, bytes) : 0;
}

static inline bool unpack_bool(struct unpacker *u)
{
	return unpack_uint(u, 1) != 0;
}

static inline uint8_t unpack_u8(struct unpacker *u)
{
	return (uint8_t)unpack_uint(u, 1);
}

static inline uint16_t unpack_u16(struct unpacker *u)
{
	return (uint16_t)unpack_uint(u, 2);
}

static inline uint32_t unpack_u32(struct unpacker *u)
{
	return (uint32_t)unpack_uint(u, 4);
}

static inline uint64_t unpack_u64(struct unpacker *u)
{
	return unpack_uint(u, 8);
}

/*
 * Returns a pointer to the next blob in the input. A blob longer than @max bytes is a failure and
 * sets *@ret_len to 0.
 */
static inline const uint8_t *unpack_blob(struct unpacker *u, size_t max, size_t *ret_len)
{
	size_t len = unpack_u32(u);
	const uint8_t *data;

	if (len > max)
		u->failed = true;
	data = unpack_raw(u, len);
	*ret_len = data ? len : 0;
	return data;
}

#endif
