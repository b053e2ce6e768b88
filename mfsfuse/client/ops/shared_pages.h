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
 * those are written. Without locks the same holds for each byte, so that tasks can fill their own
 * parts of one array. The copies cost time and memory, so a client does without them while the
 * server says that it *writes alone* (server/sharing/lone_mappers.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_SHARED_PAGES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_SHARED_PAGES_H

#include "mfsfuse/client/inodes/calls.h"

/* Records that the kernel is about to cache pages of @i. */
void pages_expect(struct inode *i);
/* Returns true if the READ @c now asks whether we write alone. */
bool pages_ask_alone(struct call *c);
/* Takes the answer to that. For the peer's thread. */
void pages_take_alone(const struct call *c, const struct result *r);
/* Notes pages that the kernel gets. The arguments are those of page_copies_take(). */
void pages_take(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data, size_t len,
		size_t size);
/* The same for a write(2) through the page cache. The kernel keeps its whole pages unread. */
void pages_take_written(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data,
			size_t len);
/*
 * Sends the pages that the kernel writes back, only their changed words where a copy exists, and
 * answers @req. Returns false and does nothing if @off is not page-aligned
 * or memory is short.
 */
bool pages_write_back(fuse_req_t req, struct file *f, uint64_t off, const uint8_t *data,
		      size_t len);

/*
 * Makes the kernel write back and drop its pages of @i, then calls @done: from another thread, or
 * at once if there are no pages.
 */
void pages_drop(struct inode *i, void (*done)(void *arg), void *arg);
/* The same, but then answers @req with success. */
void pages_drop_and_answer(struct inode *i, fuse_req_t req);

#endif
