/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers a READ from the store: with the bytes of a cached file, or with the *first bytes* of a
 * small file, which came with the reply to its OPEN. Those are as valid as pages that the kernel
 * would have read at that moment.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_READS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_READS_H

#include "mfsfuse/client/inodes/calls.h"

/* Requests the first bytes in an OPEN, unless the kernel may already cache the file's pages. */
void first_bytes_ask(struct call *c);
/* Stores @rest, the part of the reply that follows the attributes @a. */
void first_bytes_take(struct file *f, const struct mfs_attr *a, const struct unpacker *rest);
void first_bytes_free(struct file *f);
/* Like contents_read(), for the unsent READ @c. NULL means that the server must be asked. */
uint8_t *cached_read(const struct call *c, bool fills_pages, size_t *ret_len);

#endif
