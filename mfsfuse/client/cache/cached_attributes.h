/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Delegated attributes of files and symbolic links (MFS_GRANT_STAT, MFS_GRANT_WHILE_OPEN).
 *
 * The kernel decides by a file's attributes whether its pages are still right. A recall of
 * attributes comes after the change, so they count for an open file only while the server has a
 * lease on it.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_ATTRIBUTES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_CACHED_ATTRIBUTES_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct inode;
struct mfs_attr;

/* Protected by the peer's lock. The attributes are the inode's held_attr. */
struct kept_stat {
	uint64_t life;       /* since which life of the peer's delegations; 0: not granted */
	uint64_t until;      /* milliseconds */
	uint64_t while_open; /* the open file for which the server has a lease; 0: none */
	bool lasts;          /* the grant begins anew when that file is released */
	bool no_xattrs;
	unsigned int opens; /* open files */
};

/* How long a grant lasts. */
uint64_t stat_ms(void);
/* Takes a grant that was asked for at @asked_ms. */
void stat_take(struct inode *i, const struct mfs_attr *a, uint64_t asked_ms);
/* How long the kernel may keep the attributes, or 0. With the peer's lock. */
double stat_seconds(const struct inode *i);
bool stat_has_no_xattrs(struct inode *i);

/* Counts an open file. */
void stat_open(struct file *f);
/* Takes the attributes and grants with which the server has opened it. Before the kernel hears of
 * it. */
void stat_opened(struct file *f, const struct mfs_attr *a, uint64_t grants);
/* Before the server hears of its release. */
void stat_close(struct file *f);

#endif
