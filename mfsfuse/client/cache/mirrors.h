/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A *mirror* holds the attributes and, up to 1 MiB, the contents of a file that a program here has
 * just created (MFS_GRANT_MIRROR). It follows our own changes, also after the close, so that
 * reading them back needs no request. Every change still goes to the server.
 *
 * The mirror ends if it cannot know the result: after an error, after a kind of change that it does
 * not follow, or if two changes are under way whose order is open.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_MIRRORS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_MIRRORS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct call;
struct inode;
struct mfs_attr;
struct peer;
struct result;

/* Takes the grant from the reply to a CREATE, if the inode is new to the kernel. */
void mirror_take(const struct call *c, const struct result *r, struct inode *i,
		 const struct mfs_attr *a);
/* Call these for every call: before it is sent, and before its done(). */
void mirror_call_begins(struct call *c);
void mirror_call_ends(struct call *c, const struct result *r);

/* Passes the data for the READ @c to @answer and returns true, if the mirror has it. */
bool mirror_read(const struct call *c,
		 void (*answer)(const struct call *c, const uint8_t *data, size_t len));
bool mirror_exists(const struct inode *i);
/* Frees the mirrors that have expired. */
void mirrors_expire(struct peer *p);

/* The rest needs the peer's lock. */

/* Notes that the write @c is answered early, so that the server runs later requests after it. */
void mirror_write_is_ordered(struct call *c);
/* Like deleg_attr(). */
double mirror_attr(struct inode *i, struct mfs_attr *ret);
void mirror_free(struct inode *i);

/* True if the file is the job's own (ops/own_files.h). @ret_size may be NULL. */
bool mirror_is_own(const struct inode *i, uint64_t job, uint64_t *ret_size);
void mirror_disown(struct inode *i);
/* True if home is known to allow that for an own file. */
bool mirror_allows_open(const struct inode *i, uint64_t job, int flags);
bool mirror_allows_access(const struct inode *i, uint32_t uid, int mask);
/* True if @c, a change by the job, may become a record. */
bool mirror_allows_record(const struct call *c, uint64_t job);

#endif
