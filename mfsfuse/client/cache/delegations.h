/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Applies the rules of rules/grants.h to inodes: with the time, the peer's lock, and what the
 * kernel must drop. These functions take that lock unless they say otherwise.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_DELEGATIONS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_DELEGATIONS_H

#include "mfsfuse/client/inodes/calls.h"

/* Needs no lock. */
struct grant_clock deleg_clock(void);
/* Records that the kernel is about to cache something of the inode. */
void deleg_keep(struct inode *i);
/* The same for a caller that holds the peer's lock. */
void deleg_keep_locked(struct inode *i);

/* For the peer's thread, which gets replies and recalls in order, or under peer->grants_lock. */

/* Stores the right to search or read the directory, if the reply grants it. */
void deleg_take_search(struct inode *dir, struct grant_reply r);
/* Stores the attributes of a file or link, if the reply grants them. */
void deleg_take_stat(struct inode *i, struct grant_reply r, const struct mfs_attr *a);
/* Stores the reply's grant of @i's attributes and returns how long the kernel may cache them. */
double deleg_attr_seconds(const struct call *c, const struct result *r, struct inode *i,
			  const struct mfs_attr *a);
/* Stores the grants in the reply that opens @f. Call it before answering the kernel. */
void deleg_take_file(struct file *f, struct grant_reply r, const struct mfs_attr *a);
/* Ends the grants that a recall names. Returns false if the kernel caches nothing of them. */
bool deleg_revoke(struct inode *i, const struct mfs_hdr *h, const char *name);

/* For any thread. */

/* Returns true if the file's contents or the directory's attributes are delegated. */
bool deleg_holds(const struct inode *i);
/*
 * Returns how long the kernel may cache the attributes under any grant, or 0. Copies them to @ret
 * (may be NULL) if they are granted.
 */
double deleg_attr(struct inode *i, struct mfs_attr *ret);
/* These return true if the inode has none, and cannot get any without a recall. */
bool deleg_rules_out_acl(const struct inode *i);
bool deleg_rules_out_xattrs(const struct inode *i);
bool deleg_rules_out_capabilities(const struct inode *i);
/* True if everybody could search the directory, even if that grant has ended with its term. */
bool deleg_was_searchable(const struct inode *dir);
/* Returns true if everybody may search all directories above the inode. */
bool deleg_may_reach(const struct inode *i);
/* Returns true if the user may open the inode without the server. Needs the peer's lock. */
bool deleg_may_open(const struct inode *i, uint32_t uid, int flags);
/* Returns true if access(2) with @mask is known to succeed. */
bool deleg_may_access(const struct inode *i, uint32_t uid, int mask);
/* Lets the kernel cache the entries of a directory that is being opened, if they are delegated. */
void deleg_keep_entries(struct inode *dir, struct fuse_file_info *fi);

/* Call these for every call: when it is sent, and when it ends. */
void deleg_call_begins(struct call *c);
void deleg_call_ends(struct call *c);
/* Uncounts an open file. Call it before sending the release to the server. */
void deleg_file_closed(struct file *f);
/* Gives up the grants of an inode that the kernel has forgotten. */
void deleg_forget(struct inode *i);

#endif
