/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Indexes the inodes of mosix-mfs by the directory and name under which they were last found. Only
 * inodes.c uses this. All functions but place_new() need the inode table's lock.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_INODE_PLACES_H
#define MOSIX_MFSFUSE_CLIENT_INODES_INODE_PLACES_H

#include "mfsfuse/client/inodes/inodes.h"

/* A name in a directory. */
struct place {
	uint64_t parent;
	char name[];
};

/* Returns a place that the caller must free(), or NULL. */
struct place *place_new(uint64_t parent, const char *name);
/* Returns the inode that was last found at @place, without a reference, or NULL. */
struct inode *place_find(const struct place *place);
/* Records that @i was found as @name in @parent. Does nothing if @name is NULL. */
void place_set(struct inode *i, uint64_t parent, const char *name);
/* Takes the inode out of the index; i->place stays valid. */
void place_remove(struct inode *i);
/*
 * Like place_remove(), for a name that is deleted. The server may never describe the inode again,
 * so this saves its attributes for the next process.
 */
void place_end(struct inode *i);
/* True if an inode that the server no longer finds may be shown as deleted, with i->attr. */
bool place_is_deleted(const struct inode *i);
/* Restores the place, or the attributes that place_end() has saved, from the inode's record. */
void place_restore(struct inode *i);

#endif
