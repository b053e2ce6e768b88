/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the entries of an MFS_OP_LIST into inodes for the kernel, while its grants hold. */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_LISTED_INODES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_LISTED_INODES_H

#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/inodes/calls.h"

#define LISTED_BATCH_BYTES 16384u /* of entries without their attributes */

/* When and for whom a batch of entries was read. */
struct listed_at {
	struct grant_reply reply;
	uint64_t term; /* its number */
	struct name_user user;
};

/* The fetched entries of an open directory. */
struct listing {
	uint8_t *batch;       /* NULL: none */
	struct unpacker rest; /* from the first entry that the kernel may ask for again */
	uint64_t offset;      /* of that entry */
	bool last;            /* no entry follows the batch */
	bool with_attrs;
	struct listed_at at;
	uint64_t end;    /* the offset at which the directory ended; 0: unknown */
	bool went_stale; /* a batch went stale before the kernel had read it */
};

void listing_free(struct file *f);
/* Describes the reply to a READDIR or LIST. For the peer's thread only. */
struct listed_at listed_at_of(const struct call *c, const struct result *r);

/* Other threads need peer->grants_lock for the rest, until the kernel has their answer. */

bool listed_is_unchanged(const struct listed_at *at, const struct inode *dir);
/* True if the directory is unchanged and its names are still granted. */
bool listed_is_granted(const struct listed_at *at, const struct inode *dir);
/* Call it before you cache entries of a granted batch. */
void listed_begin(const struct listed_at *at, struct inode *dir);
/*
 * Caches a granted entry and fills in @ret. Returns its inode, with references as in inode_learn(),
 * or NULL. The kernel must hold the directory's lock, or not know the inode.
 */
struct inode *listed_learn(const struct listed_at *at, struct inode *dir, struct mfs_listed *e,
			   const char *name, struct fuse_entry_param *ret);

#endif
