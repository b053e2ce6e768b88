/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds the pages that reach the destination before the job does. They go into criu's memory
 * (ckpt/memory/page_pool.h), or else into tmpfs files. The worker copies those that the restored
 * processes have not inherited into them.
 */
#ifndef MOSIX_CKPT_TRANSFER_PAGE_STORE_H
#define MOSIX_CKPT_TRANSFER_PAGE_STORE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/memory/private_memory.h"

struct page_pool;
struct page_store;
struct shared_store;

/*
 * Creates a store whose files live in @dir (see images_open()). @dir is borrowed, and its contents
 * may take up to @max bytes.
 */
int page_store_new(struct page_store **ret, int dir, uint64_t max);
struct page_store *page_store_free(struct page_store *s);

/*
 * These store the body of an XFER_PAGES, XFER_REPEAT or XFER_MAP frame. They return 0 or a negative
 * errno such as -EPROTO or -ENOSPC.
 */
int page_store_put(struct page_store *s, const uint8_t *body, size_t len);
int page_store_repeat(struct page_store *s, const uint8_t *body, size_t len);
int page_store_map(struct page_store *s, const uint8_t *body, size_t len);
uint64_t page_store_bytes(const struct page_store *s); /* received so far */

/* Lets the store put the pages of processes into the borrowed @pool. Call it before the first. */
void page_store_use_pool(struct page_store *s, struct page_pool *pool);
/* Lets the store take pages of shared memory, and write them into the files of @shared. */
void page_store_use_shared(struct page_store *s, struct shared_store *shared);
/* Takes the body of an XFER_SHARED frame. Returns as page_store_put() does. */
int page_store_announce(struct page_store *s, uint32_t slot, const uint8_t *body, size_t len);
/* Returns the bytes of memory that these files, the pool and the store's directory take. */
uint64_t page_store_used(const struct page_store *s);

/* A callback that reports the bytes copied at intervals. A negative result aborts the copy. */
struct page_progress {
	int (*fn)(void *arg, uint64_t bytes);
	void *arg;
};

void page_store_report_to(struct page_store *s, const struct page_progress *progress);

/* Returns the ranges that MAP frames have listed for @owner. */
const struct ranges *page_store_map_of(const struct page_store *s, uint64_t owner);
/*
 * Call it after the last frame. Adds up what all processes have in stashes. Returns 0, -EBADMSG if
 * a page has not arrived, or another negative errno.
 */
int page_store_settle_stashes(struct page_store *s, uint64_t *ret_bytes);
/*
 * Copies @pages of stash @k, which is file k + 1 of ckpt/preload/restore/forked_plan.h, into file
 * @number. Returns 0 or a negative errno such as -ENOSPC.
 */
int page_store_copy_stashed(struct page_store *s, unsigned int k, const struct ranges *pages,
			    unsigned int number);

/* Removes the sorted @pages from the map of process @pid. Returns 0 or -ENOMEM. */
int page_store_forget(struct page_store *s, uint32_t pid, const struct ranges *pages);
/*
 * Moves the whole blocks within @range of process @pid from the pool into the store's files, which
 * do not count as the job's memory. Returns 0 or a negative errno.
 */
int page_store_take_back(struct page_store *s, uint32_t pid, struct range range);
/*
 * Tells the pool which pages are left in the maps. Returns 0, or -EBADMSG if one has not arrived.
 */
int page_store_keep_rest(struct page_store *s);

/*
 * Gives the restored processes in @cgroup the pages in their maps, as far as they may write them.
 * They must not be running, and criu must be waiting for a message. Returns 0 or a negative errno.
 */
int page_store_fill(struct page_store *s, const char *cgroup);
/* Then gives them the rest, which only a tracer can. Call it inside thread_stops_call(). */
int page_store_fill_protected(struct page_store *s);

#endif
