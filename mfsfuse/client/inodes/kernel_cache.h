/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the kernel drop an inode's attributes and pages. Dropping pages may wait for one of our own
 * answers, so a thread that answers the kernel must leave that to another.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_KERNEL_CACHE_H
#define MOSIX_MFSFUSE_CLIENT_INODES_KERNEL_CACHE_H

#include "mfsfuse/client/inodes/inodes.h"

/* Never blocks. */
void kernel_drop_attr(const struct inode *i);
/*
 * Drops the attributes, and the pages from @offset on unless that is negative. Returns false if the
 * kernel does not know the inode yet but may be about to learn it from an older reply.
 */
bool kernel_try_drop(struct inode *i, off_t offset);
/* Repeats that until it succeeds. */
void kernel_drop(struct inode *i, off_t offset);
/*
 * Drops the pages in a thread of that kind, which then calls @done unless it is NULL. Any lock may
 * be held. Returns false if memory is short.
 */
bool kernel_drop_pages_soon(const struct inode *i, enum task_kind kind, void (*done)(void *arg),
			    void *arg);

#endif
