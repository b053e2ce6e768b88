/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects PAGES, REPEAT and MAP frames (ckpt/transfer/transfer.h) into batches and compresses
 * them, for the source's worker and mosix-store. Neighbouring pages of a process share a frame.
 */
#ifndef MOSIX_CKPT_TRANSFER_PAGE_BATCH_H
#define MOSIX_CKPT_TRANSFER_PAGE_BATCH_H

#include <stddef.h>
#include <stdint.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/transfer/codec.h"
#include "ckpt/transfer/transfer.h"

#define PAGE_BATCH_BYTES (256u << 10) /* stays in the CPU's cache, at both ends */

/* A zeroed structure is an empty batch. It is too large for the stack. */
struct page_batch {
	size_t len;
	size_t pages;
	unsigned int large_batches; /* taken so far */
	enum codec codec;           /* of the last of them */
	struct {
		struct xfer_head head;
		size_t offset;
		uint64_t process, start, end;
	} last; /* the last frame, which may still grow */
	uint8_t frames[PAGE_BATCH_BYTES];
	uint8_t packed[XFER_HEADER + PAGE_BATCH_BYTES];
};

/* The caller must take a full batch before it adds more. */
bool page_batch_is_full(const struct page_batch *b);

void page_batch_add_page(struct page_batch *b, uint64_t process, uint64_t address,
			 const uint8_t *page);
/* Adds a page that equals the page most recently added at the address @original. */
void page_batch_add_repeat(struct page_batch *b, uint64_t process, uint64_t address,
			   uint64_t original);
/* Adds a MAP frame with as many ranges from index @first on as fit. Returns their number. */
size_t page_batch_add_map(struct page_batch *b, uint64_t process, const struct ranges *map,
			  size_t first);

/*
 * Empties the batch and returns the bytes to send, valid until the next call on @b. Compresses them
 * if that saves time on a link of @link bytes per second; HUGE_VAL disables compression.
 */
const uint8_t *page_batch_take(struct page_batch *b, double link, size_t *ret_len);

#endif
