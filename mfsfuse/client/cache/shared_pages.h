/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs keeps shared writable mappings of one file coherent across nodes.
 *
 * The kernel does not report writes to a mapping, so nodes cannot take turns page by page. But
 * programs that share memory through a file protect it with locks, so nodes exchange their writes
 * at locks: the kernel writes its pages back before a lock is released, and drops them after a lock
 * is granted, to read them again.
 *
 * Two nodes may hold locks for different parts of one page (SQLite does, in the first page of its
 * WAL index). A copy of each page as the kernel received it shows which words changed here; only
 * those are written.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_SHARED_PAGES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_SHARED_PAGES_H

#include "mfsfuse/client/client.h"

/* Records that the kernel is about to cache pages of @i. */
void pages_expect(struct inode *i);
/*
 * Sends the pages that the kernel writes back, only their changed words where a copy exists, and
 * answers @req. Returns false and does nothing if the server is too old, @off is not page-aligned
 * or memory is short.
 */
bool pages_write_back(fuse_req_t req, struct file *f, uint64_t off, const uint8_t *data,
		      size_t len);

/*
 * Makes the kernel write back and drop its pages of @i, then calls @done: from another thread, or
 * at once if there are no pages.
 */
void pages_drop(struct inode *i, void (*done)(void *arg), void *arg);

#endif
