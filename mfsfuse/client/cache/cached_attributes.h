/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs caches the delegated attributes of files and symbolic links (MFS_GRANT_STAT,
 * MFS_GRANT_WHILE_OPEN).
 *
 * The kernel uses a file's attributes to decide whether its pages are still valid. A recall of
 * attributes arrives only after the change, so cached attributes are valid for an open file only
 * while the server holds a lease on it.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_ATTRIBUTES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_ATTRIBUTES_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct inode;
struct mfs_attr;

/* Returns the duration of a grant in milliseconds. */
uint64_t attr_cache_ms(void);
/* Stores a grant that was requested at @asked_ms. */
void attr_cache_take(struct inode *i, const struct mfs_attr *a, uint64_t asked_ms);
/* Returns how long the kernel may cache the attributes, or 0. Needs the peer's lock. */
double attr_cache_seconds(const struct inode *i);
bool attr_cache_has_no_xattrs(struct inode *i);

/*
 * Stores the attributes and grants from the server's reply to an open. Call it before answering the
 * kernel.
 */
void attr_cache_opened(struct file *f, const struct mfs_attr *a, uint64_t grants);
/* Uncounts an open file. Call it before sending the release to the server. */
void attr_cache_close(struct file *f);

#endif
