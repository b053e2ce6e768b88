/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The names that the kernel keeps because a server has delegated their directories to us, also
 * those that are not there. Each is written down, beyond our own death, before the kernel hears of
 * it: the kernel cannot be told to ask again about all names of a directory, only about one by one.
 *
 * A name may be kept for good if the kernel has its directory locked until it has the answer: then
 * it is told to ask again after that. It does not lock it when it asks about a name that it knows
 * already, so that it may take note of the answer after it was told to ask again: such a name
 * ("known") is kept for a second only, and in the meantime we answer for the server.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_NAMES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_NAMES_H

#include "mfsfuse/client/client.h"

#define KEPT_SECONDS 3600.0
#define KEPT_KNOWN_SECONDS 1.0

struct kept_user {
	uint32_t uid, gid;
};

/* Notes a name, and returns how long the kernel may keep it. @child is 0 if there is no such name.
 * With @user it is granted to that one alone: then we answer for it, and the kernel keeps nothing.
 */
double kept_add(struct inode *dir, const char *name, uint64_t child, bool known,
		const struct kept_user *user);
/* Follows the kernel in a rename. False: the old name is not kept. */
bool kept_move(struct inode *dir, const char *name, struct inode *dir2, const char *name2);
/* Gives the directory with the oldest names back if the table is nearly full. */
void kept_make_room(void);
/* It is not kept any more; the kernel knows. */
void kept_remove(struct inode *dir, const char *name);
/* True if it was kept: we do not answer for it any more, but the kernel does. */
bool kept_revoke(struct inode *dir, const char *name);
/* The server has answered ESTALE for a file. The kernel looks its name up again, and that must
 * reach the server. */
void kept_doubt(struct inode *i);
void kept_revoke_all(struct inode *dir);
/* Has the kernel ask again; returns when it does. Not for threads that answer the kernel. */
void kept_expire(struct inode *dir, const char *name);
/* ... about all that were revoked. */
void kept_expire_revoked(struct inode *dir);
bool kept_any(const struct inode *dir);
/* The directory is not known to the kernel any more. */
void kept_forget(struct inode *dir);
/* Answers a lookup. False: the server must be asked. */
bool kept_answer(fuse_req_t req, struct inode *dir, const char *name);
/* Those that an earlier process left, as revoked. */
int kept_restore(void);

#endif
