/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks what servers have granted (doc/files.md). Some functions may be called only from the
 * peer's thread, which receives grants and recalls in order.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_DELEGATIONS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_DELEGATIONS_H

#include "mfsfuse/client/base/mounts.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/wire/wire.h"

/* For the peer's thread only. */

/*
 * Returns true if grants of that age are still valid for @i. Other threads may call this while they
 * hold peer->grants_lock.
 */
bool deleg_is_current(const struct inode *i, uint64_t age);
/* Returns true if the reply grants one of @what (enum mfs_grant) and no recall has overtaken it. */
bool deleg_granted(const struct result *r, const struct inode *i, uint64_t what);
/* Records that the kernel is about to cache something of the inode. */
void deleg_keep(struct inode *i);
/* Records that everybody may search or read the directory, if @grants say so. */
void deleg_open_dir(struct inode *dir, uint64_t grants);
/* Records that the directory may be opened without the server, if the reply grants that. */
void deleg_take_dir(const struct result *r, struct inode *dir);
/* Stores the reply's grant of @i's attributes and returns how long the kernel may cache them. */
double deleg_attr_seconds(const struct call *c, const struct result *r, struct inode *i,
			  const struct mfs_attr *a);
/* Stores MFS_GRANT_PARENT from the rest of a reply. Returns false if there is none to use. */
bool deleg_take_parent(const struct call *c, struct result r);
/* Stores the grants in the reply to an OPEN. */
void deleg_take_file(const struct call *c, const struct result *r, const struct mfs_attr *a);

/* Ends the grants that a recall names. Returns false if the kernel caches nothing of them. */
bool deleg_revoke(struct inode *i, const struct mfs_hdr *h, const char *name);

/* For any thread. */

/* Returns true if the file or the directory's attributes are delegated. */
bool deleg_holds(const struct inode *i);
/* The same for a caller that holds the peer's lock. */
bool deleg_holds_locked(const struct inode *i);
/* Returns true if the inode has no access ACL, and cannot get one without a recall. */
bool deleg_rules_out_acl(const struct inode *i);
/*
 * Returns how long the kernel may cache the attributes under any grant, or 0. Copies them to @ret
 * (may be NULL) if they are granted.
 */
double deleg_attr(struct inode *i, struct mfs_attr *ret);
/*
 * Lets the kernel cache the entries of a directory that is being opened, if its attributes are
 * delegated.
 */
void deleg_keep_entries(struct inode *dir, struct fuse_file_info *fi);
/* True if everybody could search the directory, even if that grant has lapsed with the connection.
 */
bool deleg_was_searchable(const struct inode *dir);
/* Returns true if everybody may search all directories above the inode. */
bool deleg_may_reach(const struct inode *i);
/* Returns true if the user may open the inode without the server. Needs the peer's lock. */
bool deleg_may_open(const struct inode *i, uint32_t uid, int flags);
/* Returns true if access(2) with @mask is known to succeed. */
bool deleg_may_access(const struct inode *i, uint32_t uid, int mask);
/*
 * Call these when a call is sent and when it ends. The server sends no recall for our own directory
 * changes, so they invalidate the directory's attributes.
 */
void deleg_call_begins(struct call *c);
void deleg_call_ends(struct call *c);
/* Gives up the grants of an inode that the kernel has forgotten. */
void deleg_forget(struct inode *i);

#endif
