/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers a hash of each page that was sent for a process. The source's worker uses it to find
 * changed and equal pages, and mosix-store to find pages that have changed since an earlier
 * checkpoint.
 */
#ifndef MOSIX_CKPT_MEMORY_PAGE_SUMS_H
#define MOSIX_CKPT_MEMORY_PAGE_SUMS_H

#include <stddef.h>
#include <stdint.h>

#include "ckpt/memory/private_memory.h"

struct page_sums;

struct page_sum {
	uint64_t low, high;
};

/*
 * Creates an empty set. @memory is the approximate size of the process in bytes; too small a value
 * only means that some equal pages go unnoticed.
 */
int page_sums_new(struct page_sums **ret, uint64_t memory);
struct page_sums *page_sums_free(struct page_sums *s);
/*
 * Records the contents of the page at @address. Returns 1 if the page is new or has changed since
 * the last call for it, 0 if it is unchanged, or -ENOMEM.
 */
int page_sums_changed(struct page_sums *s, uint64_t address, const void *page);
/*
 * The same in two steps. If the caller computes several sums first, page_sums_find_equal() need
 * not wait for the CPU's cache, which takes longer than the hashing.
 */
struct page_sum page_sums_compute(const struct page_sums *s, const void *page);
int page_sums_record(struct page_sums *s, uint64_t address, struct page_sum computed);
/* True if the page was sent; true if it was sent with these contents. Threads may ask together. */
bool page_sums_has(const struct page_sums *s, uint64_t address);
bool page_sums_is_unchanged(const struct page_sums *s, uint64_t address, const void *page);
/*
 * Finds another page that was sent with the contents just recorded for @address. If there is none,
 * returns false and enters this page for later searches.
 */
bool page_sums_find_equal(struct page_sums *s, uint64_t address, uint64_t *ret);
/* Marks the page as never sent. */
void page_sums_forget(struct page_sums *s, uint64_t address);
/* Adds the sent pages within @range to @ret. Returns 0 or -ENOMEM. */
int page_sums_sent(struct page_sums *s, const struct range *range, struct ranges *ret);

/* ---------------------------------------------------------------- sums in checkpoint files */

#define PAGE_SUMS_BLOCK 512u

/* The sums of neighbouring pages, little-endian. */
struct page_sums_block {
	uint64_t number;
	uint64_t sums[PAGE_SUMS_BLOCK][2];
};

/*
 * Derives the hash secret from @key, so that all holders of the key compute the same sums. Call it
 * before any sum is recorded.
 */
void page_sums_use_key(struct page_sums *s, const uint8_t *key, size_t len);
/* Moves one block out of @s into @ret. Returns false if none is left. */
bool page_sums_export(struct page_sums *s, struct page_sums_block *ret);
/* Adds an exported block. Returns 0 or -ENOMEM. */
int page_sums_import(struct page_sums *s, const struct page_sums_block *block);

#endif
