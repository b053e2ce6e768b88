/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the starts of a stream's pieces in a queue; see pieces.h. */
#include "job/link/pieces.h"

#include <limits.h>
#include <sys/param.h>

#define START_SIZE sizeof(uint64_t)
/* Any two neighbours hold more than PIPE_BUF bytes, so this is enough for 16 MiB. */
#define LATER_MAX (8192 * START_SIZE)

static size_t later_count(const struct pieces *p)
{
	return p->later.len / START_SIZE;
}

static uint64_t later_start(const struct pieces *p, size_t i)
{
	return le_get64(p->later.buf + p->later.head + i * START_SIZE);
}

void pieces_add(struct pieces *p, uint64_t end, size_t len)
{
	const size_t count = later_count(p);
	const uint64_t tail = (end - (count ? later_start(p, count - 1) : p->first)) % PIPE_BUF;
	uint8_t start[START_SIZE];

	if (!tail || tail + len <= PIPE_BUF)
		return;
	le_put(start, end, sizeof(start));
	/* Without memory, a write may be cut; no byte is lost. */
	(void)fifo_put(&p->later, start, sizeof(start), LATER_MAX);
}

void pieces_drop(struct pieces *p, uint64_t offset)
{
	while (later_count(p) && later_start(p, 0) <= offset) {
		p->first = later_start(p, 0);
		fifo_drop(&p->later, START_SIZE);
	}
}

void pieces_done(struct pieces *p)
{
	fifo_clear(&p->later);
	p->first = 0;
}

size_t pieces_next(const struct pieces *p, uint64_t from, uint64_t end, size_t max)
{
	uint64_t start = p->first, into_page;
	size_t i = 0, len;

	for (; i < later_count(p) && later_start(p, i) <= from; i++)
		start = later_start(p, i);
	if (i < later_count(p))
		end = MIN(end, later_start(p, i));
	into_page = (from - start) % PIPE_BUF;
	len = (size_t)(into_page ? MIN(end - from, PIPE_BUF - into_page) : end - from);
	return len <= max ? len : max - max % PIPE_BUF;
}

size_t pieces_next_write(const struct pieces *p, uint64_t from, uint64_t end)
{
	const size_t len = pieces_next(p, from, end, SIZE_MAX);

	return len < PIPE_BUF ? len : len - len % PIPE_BUF;
}

/* The format is the u32 length of each piece, then a zero. */
void pieces_pack(const struct pieces *p, uint64_t from, uint64_t end, struct packer *to)
{
	size_t len;

	do {
		len = pieces_next(p, from, end, UINT32_MAX);
		pack_u32(to, (uint32_t)len);
		from += len;
	} while (len);
}

void pieces_unpack(struct pieces *p, uint64_t from, uint64_t end, struct unpacker *u)
{
	uint32_t len;

	pieces_done(p);
	p->first = from;
	while ((len = unpack_u32(u)) && len <= end - from) {
		pieces_add(p, from, len);
		from += len;
	}
	u->failed |= len != 0;
}
