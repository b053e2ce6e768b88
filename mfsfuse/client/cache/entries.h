/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives names and attributes to the kernel, with the time for which it may cache them. */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_ENTRIES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_ENTRIES_H

#include "mfsfuse/client/inodes/inodes.h"

/* The timeout for the few directories that are always empty. */
#define FIXED_SECONDS 3600.0
/*
 * Returns how long the kernel may cache attributes that are granted for @seconds. On the sealed
 * mount it keeps an ACL for as long, so that is 0 while it has one that no recall would reach.
 */
double entry_limit_seconds(const struct inode *i, double seconds);
/* Returns the entry for @i, with the timeouts for its name and attributes. */
struct fuse_entry_param entry_of(struct inode *i, const struct mfs_attr *a, double entry_seconds,
				 double attr_seconds);
/* Answers with entry_of(). */
void reply_entry_cached(fuse_req_t req, struct inode *i, const struct mfs_attr *a,
			double entry_seconds, double attr_seconds);
/* Answers that the name does not exist. The kernel may cache that for @seconds. */
void reply_absent(fuse_req_t req, double seconds);
/* Answers with an uncached entry for @i. The kernel's reference must be counted already. */
void reply_entry(fuse_req_t req, struct inode *i, const struct mfs_attr *a);

#endif
