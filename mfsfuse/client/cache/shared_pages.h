/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shared writable mappings of one file on several nodes.
 *
 * The kernel does not say when a program writes to a mapping, so nodes cannot take turns page by
 * page. Programs that share memory through a file protect it with locks, and that is where nodes
 * exchange what they have written: before a lock is given up the kernel writes its pages back, and
 * after a lock is granted it drops them, to read them again.
 *
 * Two nodes may hold locks for different parts of one page (SQLite does, in the first page of its
 * WAL index). A copy of each page as the kernel got it tells which words were changed here; only
 * those are written.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_SHARED_PAGES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_SHARED_PAGES_H

#include "mfsfuse/client/client.h"

void pages_start(void);

/* Notes that the kernel is going to keep pages of @i. */
void pages_expect(struct inode *i);
/* Sends pages that the kernel writes back, or the changed words of those that there are copies of,
 * and answers @req. False: nothing was done, as the server is an older one. */
bool pages_write_back(fuse_req_t req, struct file *f, uint64_t off, const uint8_t *data,
		      size_t len);

/* Has the kernel write back and drop its pages of @i, then calls @then: from another thread, or at
 * once if there are none. */
void pages_drop(struct inode *i, void (*then)(void *arg), void *arg);

#endif
