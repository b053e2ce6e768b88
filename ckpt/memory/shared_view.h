/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Maps a file of the job's shared memory into the source's worker, and finds its changed pages by
 * hashing them in place, on several threads.
 *
 * Write protection, as in written_pages.h, would miss changes here. It marks the page tables of one
 * process, which vanish with an exit or an munmap(), and write(2) does not use them at all.
 * shared_watch.h covers the case in which neither can happen unnoticed.
 */
#ifndef MOSIX_CKPT_MEMORY_SHARED_VIEW_H
#define MOSIX_CKPT_MEMORY_SHARED_VIEW_H

#include "ckpt/memory/page_sums.h"

/* Initialise it to zero. */
struct shared_view {
	uint8_t *data;
	uint64_t bytes; /* whole pages only */
};

/* Maps the file @fd, or adapts the mapping to its new size. Returns 0 or a negative errno. */
int shared_view_update(struct shared_view *v, int fd);
void shared_view_done(struct shared_view *v);

/* Adds to @ret the offsets of all pages that the file holds. Returns 0 or a negative errno. */
int shared_view_pages(const struct shared_view *v, int fd, struct ranges *ret);
/*
 * Adds to @ret those of @pages that differ from @sums, or cannot be read. Uses further CPUs if
 * @hurry is set. Returns 0 or -ENOMEM.
 */
int shared_view_compare(const struct shared_view *v, const struct page_sums *sums,
			const struct ranges *pages, bool hurry, struct ranges *ret);
/* Copies a part of the file. Returns false if the file has lost one of these pages. */
bool shared_view_read(const struct shared_view *v, uint64_t offset, void *ret, size_t len);

#endif
