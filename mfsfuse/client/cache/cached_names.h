/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs tracks the names, present or absent, that the kernel caches under a directory's
 * delegation. The kernel can expire names only one by one, not a whole directory. So each name goes
 * into the saved state, which survives a crash, before the kernel learns it.
 *
 * The kernel may cache a name for long if it holds the directory's lock until it has the answer,
 * because an expiry then always follows the answer. It does not take that lock to revalidate a name
 * that it already knows, so it may apply the answer after an expiry. The kernel caches such a name
 * ("known") for only a second; after that we answer in place of the server.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_NAMES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_NAMES_H

#include "mfsfuse/client/inodes/inodes.h"

#define CACHED_SECONDS 3600.0
#define CACHED_KNOWN_SECONDS 1.0

struct name_user {
	uint32_t uid, gid;
};

/*
 * Records a name and returns how long the kernel may cache it. @child is 0 if the name is absent.
 * With @user the grant is for that user alone: then we answer lookups and the kernel caches
 * nothing.
 */
double name_cache_add(struct inode *dir, const char *name, uint64_t child, bool known,
		      const struct name_user *user);
/* Mirrors a rename in the kernel's cache. Returns false if the old name is not cached. */
bool name_cache_move(struct inode *dir, const char *name, struct inode *dir2, const char *name2);
/* Returns the delegation of the directory with the oldest names if the table is nearly full. */
void name_cache_make_room(void);
/* True also for a revoked name. */
bool name_cache_has(const struct inode *dir, const char *name);
/* Removes a name that the kernel no longer caches. */
void name_cache_remove(struct inode *dir, const char *name);
/* Stops answering for the name; the kernel still caches it. Returns true if it was cached. */
bool name_cache_revoke(struct inode *dir, const char *name);
/*
 * Revokes a file's name after the server has answered ESTALE. The kernel then looks the name up
 * again, and that lookup must reach the server.
 */
void name_cache_doubt(struct inode *i);
void name_cache_revoke_all(struct inode *dir);
/*
 * Expires the name in the kernel and waits for that. Threads that answer the kernel must not call
 * this.
 */
void name_cache_expire(struct inode *dir, const char *name);
/* Does the same for all revoked names of the directory. */
void name_cache_expire_revoked(struct inode *dir);
/* Drops all names of a directory that the kernel has forgotten. */
void name_cache_forget(struct inode *dir);
/* Answers a lookup from the cache. Returns false if the server must be asked. */
bool name_cache_answer(fuse_req_t req, struct inode *dir, const char *name);
/* Restores the names that an earlier process left, as revoked. */
int name_cache_restore(void);

#endif
