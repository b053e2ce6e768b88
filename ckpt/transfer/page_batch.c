/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds batches of page frames; see page_batch.h. Each addition also updates the header of the
 * last frame, so the batch is always ready to send.
 */
#include "ckpt/transfer/page_batch.h"

#include <endian.h>
#include <math.h>
#include <string.h>

/*
 * Limits the pages per batch: repeated pages take little room, and the receiver should not have to
 * wait until they fill a batch.
 */
#define BATCH_PAGES_MAX 2048u
#define BATCHES_PER_CHOICE 8u /* trying the codecs takes time */

bool page_batch_is_full(const struct page_batch *b)
{
	return b->len + XFER_HEADER + XFER_PAGES_HEAD + PAGE_SIZE > PAGE_BATCH_BYTES ||
	       b->pages == BATCH_PAGES_MAX;
}

static void begin_frame(struct page_batch *b, enum xfer_kind kind)
{
	b->last.head = (struct xfer_head){.kind = kind};
	b->last.offset = b->len;
	b->len += XFER_HEADER;
}

static void append_bytes(struct page_batch *b, const void *data, uint32_t len)
{
	memcpy(b->frames + b->len, data, len);
	b->len += len;
	b->last.head.len += len;
	xfer_head_pack(&b->last.head, b->frames + b->last.offset);
}

static void append_number(struct page_batch *b, uint64_t value)
{
	value = htole64(value);
	append_bytes(b, &value, sizeof(value));
}

static void begin_page(struct page_batch *b, enum xfer_kind kind, uint64_t process,
		       uint64_t address)
{
	if (!b->len || b->last.head.kind != kind || b->last.process != process ||
	    b->last.end != address || address - b->last.start == XFER_PAGES_MAX * PAGE_SIZE) {
		begin_frame(b, kind);
		append_number(b, address);
		append_number(b, process);
		b->last.process = process;
		b->last.start = address;
	}
	b->last.end = address + PAGE_SIZE;
	b->pages++;
}

void page_batch_add_page(struct page_batch *b, uint64_t process, uint64_t address,
			 const uint8_t *page)
{
	begin_page(b, XFER_PAGES, process, address);
	append_bytes(b, page, PAGE_SIZE);
}

void page_batch_add_repeat(struct page_batch *b, uint64_t process, uint64_t address,
			   uint64_t original)
{
	begin_page(b, XFER_REPEAT, process, address);
	append_number(b, original);
}

size_t page_batch_add_map(struct page_batch *b, uint64_t process, const struct ranges *map,
			  size_t first)
{
	size_t n;

	begin_frame(b, XFER_MAP);
	append_number(b, process);
	for (n = 0; first + n < map->count && n < XFER_MAP_MAX && !page_batch_is_full(b); n++) {
		append_number(b, map->list[first + n].start);
		append_number(b, map->list[first + n].end);
	}
	return n;
}

static enum codec choose_codec(struct page_batch *b, double link)
{
	if (b->len < PAGE_BATCH_BYTES / 2 || isinf(link))
		return codec_choose(b->frames, b->len, link);
	if (b->large_batches++ % BATCHES_PER_CHOICE == 0)
		b->codec = codec_choose(b->frames, b->len, link);
	return b->codec;
}

const uint8_t *page_batch_take(struct page_batch *b, double link, size_t *ret_len)
{
	const enum codec codec = choose_codec(b, link);
	const size_t len =
		codec_compress(codec, b->frames, b->len, b->packed + XFER_HEADER, b->len);

	*ret_len = len ? XFER_HEADER + len : b->len;
	b->len = b->pages = 0;
	if (!len)
		return b->frames;
	xfer_head_pack(&(struct xfer_head){XFER_PACKED, codec, (uint32_t)len}, b->packed);
	return b->packed;
}
