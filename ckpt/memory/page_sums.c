/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the page hashes of one process; see page_sums.h. Address spaces are sparse, so the sums are
 * allocated in blocks that each cover 2 MiB of memory.
 */
#include "ckpt/memory/page_sums.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#define XXH_STATIC_LINKING_ONLY /* declares XXH3_generateSecret() */
#include <xxhash.h>
#if __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h> /* the same sums, by the widest vectors that the CPU has */
#endif

#include "ckpt/memory/private_memory.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define SECRET_SIZE 192
#define PROBES 8u

struct block {
	uint64_t number;
	XXH128_hash_t sums[PAGE_SUMS_BLOCK]; /* zero: never sent */
	unsigned int sent;                   /* number of non-zero sums */
	UT_hash_handle hh;
};

struct page_sums {
	struct block *blocks;
	struct block *last; /* most recently used */
	/*
	 * A hash table from sums to addresses. Pages change, so an entry is only a hint. Its low
	 * bits hold more bits of the sum, which rule out most wrong hints. A free entry is 0.
	 */
	uint64_t *hints;
	size_t hint_count;
	/*
	 * Keys the hash. If it were known, a job's input could hold different pages with the same
	 * sum.
	 */
	uint8_t secret[SECRET_SIZE];
};

int page_sums_new(struct page_sums **ret, uint64_t memory)
{
	struct page_sums *s = calloc(1, sizeof(*s));

	if (!s)
		return -ENOMEM;
	arc4random_buf(s->secret, sizeof(s->secret));
	s->hint_count = 2 * (memory / PAGE_SIZE) + PAGE_SUMS_BLOCK;
	s->hints = calloc(s->hint_count, sizeof(*s->hints));
	if (!s->hints) {
		free(s);
		return -ENOMEM;
	}
	*ret = s;
	return 0;
}

struct page_sums *page_sums_free(struct page_sums *s)
{
	struct block *b, *next;

	if (!s)
		return NULL;
	HASH_ITER (hh, s->blocks, b, next) {
		HASH_DEL(s->blocks, b);
		free(b);
	}
	free(s->hints);
	free(s);
	return NULL;
}

/* Returns the block, or NULL if none of its pages was sent. */
static struct block *find_block(const struct page_sums *s, uint64_t number)
{
	struct block *b = s->last;

	if (!b || b->number != number)
		HASH_FIND(hh, s->blocks, &number, sizeof(number), b);
	return b;
}

static struct block *find_or_add_block(struct page_sums *s, uint64_t number)
{
	struct block *b = find_block(s, number);

	if (!b) {
		b = calloc(1, sizeof(*b));
		if (!b)
			return NULL;
		b->number = number;
		HASH_ADD(hh, s->blocks, number, sizeof(b->number), b);
		if (!b->hh.tbl) {
			free(b);
			return NULL;
		}
	}
	s->last = b;
	return b;
}

static bool is_unsent(XXH128_hash_t sum)
{
	return !sum.low64 && !sum.high64;
}

static XXH128_hash_t sum_of(const struct page_sums *s, const void *page)
{
	return XXH3_128bits_withSecret(page, PAGE_SIZE, s->secret, sizeof(s->secret));
}

struct page_sum page_sums_compute(const struct page_sums *s, const void *page)
{
	const XXH128_hash_t sum = sum_of(s, page);

	__builtin_prefetch(&s->hints[sum.low64 % s->hint_count]);
	return (struct page_sum){sum.low64, sum.high64};
}

int page_sums_changed(struct page_sums *s, uint64_t address, const void *page)
{
	return page_sums_record(s, address, page_sums_compute(s, page));
}

int page_sums_record(struct page_sums *s, uint64_t address, struct page_sum computed)
{
	const uint64_t number = address / PAGE_SIZE;
	struct block *b = find_or_add_block(s, number / PAGE_SUMS_BLOCK);
	const XXH128_hash_t sum = {computed.low, computed.high};

	if (!b)
		return -ENOMEM;
	if (XXH128_isEqual(sum, b->sums[number % PAGE_SUMS_BLOCK]))
		return 0;
	b->sent += is_unsent(b->sums[number % PAGE_SUMS_BLOCK]);
	b->sums[number % PAGE_SUMS_BLOCK] = sum;
	return 1;
}

static XXH128_hash_t sum_at(const struct page_sums *s, uint64_t address)
{
	const uint64_t number = address / PAGE_SIZE;
	const struct block *b = find_block(s, number / PAGE_SUMS_BLOCK);

	return b ? b->sums[number % PAGE_SUMS_BLOCK] : (XXH128_hash_t){0};
}

bool page_sums_has(const struct page_sums *s, uint64_t address)
{
	return !is_unsent(sum_at(s, address));
}

bool page_sums_is_unchanged(const struct page_sums *s, uint64_t address, const void *page)
{
	return XXH128_isEqual(sum_of(s, page), sum_at(s, address));
}

bool page_sums_find_equal(struct page_sums *s, uint64_t address, uint64_t *ret)
{
	const XXH128_hash_t sum = sum_at(s, address);
	const uint64_t tag = sum.high64 % PAGE_SIZE;
	uint64_t *hint = NULL;

	for (unsigned int i = 0; i < PROBES && (!hint || *hint); i++) {
		hint = &s->hints[(sum.low64 + i) % s->hint_count];
		if (*hint % PAGE_SIZE == tag && *hint - tag != address &&
		    XXH128_isEqual(sum_at(s, *hint - tag), sum)) {
			*ret = *hint - tag;
			return true;
		}
	}
	*hint = address + tag;
	return false;
}

void page_sums_forget(struct page_sums *s, uint64_t address)
{
	const uint64_t number = address / PAGE_SIZE;
	struct block *b = find_block(s, number / PAGE_SUMS_BLOCK);

	if (!b)
		return;
	b->sent -= !is_unsent(b->sums[number % PAGE_SUMS_BLOCK]);
	b->sums[number % PAGE_SUMS_BLOCK] = (XXH128_hash_t){0};
}

int page_sums_sent(struct page_sums *s, const struct range *range, struct ranges *ret)
{
	const uint64_t size = PAGE_SUMS_BLOCK * PAGE_SIZE;
	int r = 0;

	for (uint64_t at = range->start, next; r == 0 && at < range->end; at = next) {
		const struct block *b = find_block(s, at / size);
		uint64_t end = (at / size + 1) * size;

		end = end < range->end ? end : range->end;
		next = !b || b->sent == PAGE_SUMS_BLOCK ? end : at + PAGE_SIZE;
		if (b && !is_unsent(b->sums[at / PAGE_SIZE % PAGE_SUMS_BLOCK]))
			r = ranges_add(ret, at, next);
	}
	return r;
}

/* ------------------------------------------------------------------ sums in checkpoint files */

void page_sums_use_key(struct page_sums *s, const uint8_t *key, size_t len)
{
	XXH3_generateSecret(s->secret, sizeof(s->secret), key, len);
}

bool page_sums_export(struct page_sums *s, struct page_sums_block *ret)
{
	struct block *b = s->blocks;

	if (!b)
		return false;
	ret->number = htole64(b->number);
	for (size_t i = 0; i < PAGE_SUMS_BLOCK; i++) {
		ret->sums[i][0] = htole64(b->sums[i].low64);
		ret->sums[i][1] = htole64(b->sums[i].high64);
	}
	HASH_DEL(s->blocks, b);
	free(b);
	s->last = NULL;
	return true;
}

int page_sums_import(struct page_sums *s, const struct page_sums_block *block)
{
	struct block *b = find_or_add_block(s, le64toh(block->number));

	if (!b)
		return -ENOMEM;
	b->sent = 0;
	for (size_t i = 0; i < PAGE_SUMS_BLOCK; i++) {
		b->sums[i] =
			(XXH128_hash_t){le64toh(block->sums[i][0]), le64toh(block->sums[i][1])};
		b->sent += !is_unsent(b->sums[i]);
	}
	return 0;
}
