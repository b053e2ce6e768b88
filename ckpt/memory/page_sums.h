/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the pages of a process contained when they were sent: a hash of each.
 */
#ifndef MOSIX_CKPT_MEMORY_PAGE_SUMS_H
#define MOSIX_CKPT_MEMORY_PAGE_SUMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ckpt/memory/private_memory.h"

struct page_sums;

/* @memory: about how many bytes the process has. Too small a figure only hides some equal pages. */
int page_sums_new(struct page_sums **ret, uint64_t memory);
struct page_sums *page_sums_free(struct page_sums *s);
/* 1: the page at @address has changed since the last call for it, or there was none, and its new
 * contents are noted; 0: it has not; -ENOMEM. */
int page_sums_changed(struct page_sums *s, uint64_t address, const void *page);
/* Finds another page that was sent with the contents just noted for @address. If there is none,
 * later searches find this one. */
bool page_sums_find_equal(struct page_sums *s, uint64_t address, uint64_t *ret);
/* As if the page had never been sent. */
void page_sums_forget(struct page_sums *s, uint64_t address);
/* Adds those pages of a range to @ret that were sent. 0 or -ENOMEM. */
int page_sums_sent(struct page_sums *s, const struct range *range, struct ranges *ret);

/* ---------------------------------------------------------------- sums that are stored */

#define PAGE_SUMS_BLOCK 512u

/* The sums of neighbouring pages, little-endian. */
struct page_sums_block {
	uint64_t number;
	uint64_t sums[PAGE_SUMS_BLOCK][2];
};

/* Makes the sums the same for everybody who has this secret key. Call it first. */
void page_sums_use_key(struct page_sums *s, const uint8_t *key, size_t len);
/* Takes one block out of @s. False: none is left. */
bool page_sums_export(struct page_sums *s, struct page_sums_block *ret);
/* 0 or -ENOMEM. */
int page_sums_import(struct page_sums *s, const struct page_sums_block *block);

#endif
