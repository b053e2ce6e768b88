/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The store for all that mosix-mfs itself keeps of files' contents. It has one budget, and makes
 * room by dropping its oldest items, so any item may be missing at any time. A recall drops all
 * items of its inode.
 *
 * The store does not know whether an item may be used: the rules say that. Any lock up to the
 * peer's may be held.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_CONTENTS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_CONTENTS_H

#include "mfsfuse/client/inodes/inodes.h"

enum contents_kind {
	CONTENTS_CACHED_FILE, /* the bytes of a file that we have created (cached_files.h) */
	CONTENTS_FIRST_BYTES, /* those that came with an OPEN; `index` is the open file */
};

struct contents_key {
	struct inode *inode;
	uint64_t kind; /* enum contents_kind */
	uint64_t index;
};

#define CONTENTS_KEEP_FOREVER INT32_MAX

/* Adds or replaces an item. Returns false if memory is short. */
bool contents_put(struct contents_key key, const void *data, size_t len, int64_t keep_ms);
/* These change an item, filling gaps with zeros. They remove it if they cannot. */
void contents_write(struct contents_key key, uint64_t offset, const void *data, size_t len);
void contents_resize(struct contents_key key, size_t len);
/* Returns a copy of up to @size bytes, which the caller must free, or NULL without the item. */
uint8_t *contents_read(struct contents_key key, uint64_t offset, size_t size, size_t *ret_len);
void contents_remove(struct contents_key key);
/* Removes all items of the inode. Call it also before the inode is freed. */
void contents_drop(struct inode *i);
/* Frees the items that have expired. Call it about once a second. */
void contents_expire(void);

#endif
