/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the frames PAGES, REPEAT and MAP (ckpt/transfer/transfer.h) into batches and compresses
 * these. Neighbouring pages of a process share a frame.
 */
#ifndef MOSIX_CKPT_TRANSFER_PAGE_BATCH_H
#define MOSIX_CKPT_TRANSFER_PAGE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/transfer/transfer.h"

/* All zero is an empty batch. It is too large for the stack. */
struct page_batch {
	size_t len;
	size_t pages;
	struct {
		struct xfer_head head;
		size_t offset;
		uint64_t process, start, end;
	} last; /* frame, which may still grow */
	uint8_t frames[XFER_BATCH_MAX];
	uint8_t packed[XFER_HEADER + XFER_BATCH_MAX];
};

/* The caller must take a full batch before it adds more. */
bool page_batch_is_full(const struct page_batch *b);

void page_batch_add_page(struct page_batch *b, uint64_t process, uint64_t address,
			 const uint8_t *page);
/* Adds a page that equals the one which was last added for the address @original. */
void page_batch_add_repeat(struct page_batch *b, uint64_t process, uint64_t address,
			   uint64_t original);
/* Adds a MAP frame with the ranges from index @first on that fit. Returns their number. */
size_t page_batch_add_map(struct page_batch *b, uint64_t process, const struct ranges *map,
			  size_t first);

/* Empties the batch and returns the bytes to send, valid until the next call on @b. Compresses them
 * if that pays on a link of @link bytes per second; never for HUGE_VAL. */
const uint8_t *page_batch_take(struct page_batch *b, double link, size_t *ret_len);

#endif
