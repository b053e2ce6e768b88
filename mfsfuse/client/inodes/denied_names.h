/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs tracks names that the kernel knows but that a particular user may not look up.
 *
 * The kernel revalidates a name on behalf of whoever uses it. An error would make it forget the
 * name for everybody: mounts below it would vanish, and working directories would appear deleted.
 * So the lookup succeeds, and the user's later requests about the inode get the error instead. The
 * denial lasts as long as the user may hold a descriptor of the inode: until the user finds it by a
 * permitted path, or the kernel forgets it. It survives a restart of mosix-mfs.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_DENIED_NAMES_H
#define MOSIX_MFSFUSE_CLIENT_INODES_DENIED_NAMES_H

#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/inodes/inodes.h"

/*
 * Denies the inode to the user with @err, a positive errno. EHOSTUNREACH means that the permission
 * is unknown and will be checked when the server is back. Returns false if there is no room; the
 * lookup must then fail.
 */
bool denied_add(const struct fuse_ctx *user, struct inode *i, int err);
/* Lifts the denial, because the user has found the inode by a permitted path. */
void denied_remove(uint32_t uid, struct inode *i);
/* Drops all denials of an inode that the kernel has forgotten. */
void denied_forget(struct inode *i);
/*
 * Returns true if any user is denied the inode. The kernel must then cache nothing, or we would
 * miss that the user has gained access.
 */
bool denied_any(const struct inode *i);
/* Returns the positive errno with which the caller is denied the inode, or 0. */
int denied_error(fuse_req_t req, struct inode *i);
/*
 * Answers with the error and returns true if the caller is denied the inode. Not for requests about
 * an open file.
 */
bool denied_answer(fuse_req_t req, fuse_ino_t ino);
/*
 * Like denied_answer(), but lets a caller pass that has the inode open. The kernel does not name
 * the open file for fstat() and fchmod().
 */
bool denied_answer_unless_open(fuse_req_t req, fuse_ino_t ino);

/* Copies the next deferred check of @p. The user is refused until the server replies. */
bool denied_take_recheck(const struct peer *p, struct denied_rec *ret);
/* Notes that the server has refused the user in such a check. */
void denied_confirm(uint32_t uid, struct inode *i);
/* Restores the denials that an earlier process left. Call it after restoring the inodes. */
int denied_restore(void);

#endif
