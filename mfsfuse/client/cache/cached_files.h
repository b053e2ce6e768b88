/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows our own changes to the files that we have just created, by the rules of
 * rules/own_changes.h, and keeps their bytes in the store.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_FILES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_FILES_H

#include "mfsfuse/client/inodes/calls.h"

/* Takes the grant from the reply to a CREATE, if the inode is new to the kernel. */
void cached_file_take(const struct call *c, const struct result *r, struct inode *i,
		      const struct mfs_attr *a);
/* Call these for every call: before it is sent, and before its done(). */
void cached_file_call_begins(struct call *c);
void cached_file_call_ends(struct call *c, const struct result *r);
bool cached_file_exists(const struct inode *i);
/* Like contents_read(), for the READ @c. */
uint8_t *cached_file_read(const struct call *c, size_t *ret_len);
/* Ends the grants that have expired. */
void cached_files_expire(struct peer *p);
/* Ends the grant. Needs the peer's lock. */
void cached_file_end(struct inode *i);

#endif
