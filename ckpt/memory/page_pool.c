/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Assigns each block a place in criu, and writes and reads it from outside; see page_pool.h. */
#include "ckpt/memory/page_pool.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define BLOCK_PAGES (BLOCK_BYTES / PAGE_SIZE)
#define ANSWER_MS 10000
#define SPARSENESS 16 /* blocks of small pages get this much more room than the pool may hold */
#define SPARE_BLOCKS 64
#define OVERCOMMIT_NEVER 2

enum { HUGE_PAGES, SMALL_PAGES, PAGE_KINDS };

struct block_key {
	uint64_t pid, start;
};

struct block {
	struct block_key key;
	uint64_t place; /* in criu; 0 while its pages are gathered */
	uint8_t present[BLOCK_PAGES / 8];
	bool is_kept;
	UT_hash_handle hh;
};

struct page_pool {
	int sk;
	pid_t criu;
	uint64_t bytes, max_bytes;
	bool is_full;
	struct range unused[PAGE_KINDS]; /* of criu's two mappings */
	struct block *blocks;
	struct block *gathering; /* a new block whose first pages have arrived in a row, or NULL */
	size_t gathered_bytes;
	uint8_t gathered[BLOCK_BYTES];
};

struct block_part block_part_at(uint32_t pid, uint64_t start, uint64_t end)
{
	return (struct block_part){pid, start, MIN(end - start, BLOCK_BYTES - start % BLOCK_BYTES)};
}

/* ------------------------------------------------------------------ criu */

static int send_order(const struct page_pool *p, enum pool_order order, struct range range, int fd)
{
	const struct pool_request q = {POOL_MAGIC, order, range.start, range.end - range.start};

	if (fd >= 0)
		return (int)MIN(unix_send_fd(p->sk, &q, sizeof(q), fd, 0), 0);
	return TEMP_FAILURE_RETRY(send(p->sk, &q, sizeof(q), MSG_NOSIGNAL)) < 0 ? -errno : 0;
}

static int map_blocks(struct page_pool *p, enum pool_order order, uint64_t count, struct range *ret)
{
	uint64_t address;
	int r = send_order(p, order, (struct range){0, count * BLOCK_BYTES}, -1);

	if (r == 0)
		r = fd_wait(p->sk, POLLIN, ANSWER_MS);
	if (r < 0)
		return r;
	if (recv(p->sk, &address, sizeof(address), MSG_TRUNC) != sizeof(address))
		return -EPROTO;
	*ret = (struct range){address, address + count * BLOCK_BYTES};
	return address ? 0 : -ENOTSUP;
}

/* If the pool exceeds the limit of the job's user, criu must die, and not one of the other jobs. */
static int expose_to_oom_killer(const struct page_pool *p, bool on)
{
	return file_write_at(AT_FDCWD, proc_path(p->criu, "oom_score_adj").s, on ? "1000" : "0");
}

/* Such a node would count the whole room of the pool, and each run once more at each fork. */
static bool is_overcommit_forbidden(void)
{
	uint64_t mode;

	return file_read_number(AT_FDCWD, "/proc/sys/vm/overcommit_memory", 10, &mode) < 0 ||
	       mode == OVERCOMMIT_NEVER;
}

int page_pool_new(struct page_pool **ret, int sk, pid_t criu, uint64_t max_bytes)
{
	const uint64_t count = max_bytes / BLOCK_BYTES + SPARE_BLOCKS;
	const enum pool_order dense =
		TEST_NUMBER("ckpt/huge-pages", 1) ? POOL_MAP_HUGE : POOL_MAP_SMALL;
	_cleanup_free_ struct page_pool *p = calloc(1, sizeof(*p));
	int r;

	if (!p)
		return -ENOMEM;
	if (is_overcommit_forbidden())
		return -ENOTSUP;
	p->sk = sk;
	p->criu = criu;
	p->max_bytes = max_bytes;
	r = map_blocks(p, dense, count, &p->unused[HUGE_PAGES]);
	if (r == 0)
		r = map_blocks(p, POOL_MAP_SMALL, count * SPARSENESS, &p->unused[SMALL_PAGES]);
	if (r == 0)
		r = expose_to_oom_killer(p, true);
	if (r == 0)
		*ret = steal_ptr(p);
	return r;
}

struct page_pool *page_pool_free(struct page_pool *p)
{
	struct block *b = p ? p->blocks : NULL;

	if (p)
		HASH_CLEAR(hh, p->blocks);
	while (b) {
		struct block *next = b->hh.next;

		free(b);
		b = next;
	}
	free(p);
	return NULL;
}

uint64_t page_pool_bytes(const struct page_pool *p)
{
	return p->bytes;
}

/* The mappings exist, so a failure means that the kernel has refused a page or has killed criu. */
static int write_to_criu(const struct page_pool *p, uint64_t place, const uint8_t *data, size_t len)
{
	const struct iovec own = {(void *)(uintptr_t)data, len};
	const struct iovec theirs = {(void *)(uintptr_t)place, len};

	if (process_vm_writev(p->criu, &own, 1, &theirs, 1, 0) == (ssize_t)len)
		return 0;
	return errno == EPERM ? -EPERM : -ENOSPC;
}

static int read_from_criu(const struct page_pool *p, uint64_t place, uint8_t *ret, size_t len)
{
	const struct iovec own = {ret, len}, theirs = {(void *)(uintptr_t)place, len};
	const ssize_t n = process_vm_readv(p->criu, &own, 1, &theirs, 1, 0);

	if (n < 0)
		return -errno;
	return n == (ssize_t)len ? 0 : -EFAULT;
}

/* ------------------------------------------------------------------ blocks */

static struct block *find_block(const struct page_pool *p, uint32_t pid, uint64_t address)
{
	struct block_key key;
	struct block *b;

	memset(&key, 0, sizeof(key)); /* uthash reads it byte by byte */
	key.pid = pid;
	key.start = address - address % BLOCK_BYTES;
	HASH_FIND(hh, p->blocks, &key, sizeof(key), b);
	return b;
}

static bool is_present(const struct block *b, uint64_t address)
{
	return isset(b->present, address % BLOCK_BYTES / PAGE_SIZE);
}

static bool has_pages(const struct block *b, struct block_part part)
{
	for (size_t at = 0; at < part.len; at += PAGE_SIZE)
		if (!is_present(b, part.address + at))
			return false;
	return true;
}

static void mark_pages(struct page_pool *p, struct block *b, struct block_part part, bool present)
{
	for (uint64_t at = part.address; at < part.address + part.len; at += PAGE_SIZE) {
		const size_t page = at % BLOCK_BYTES / PAGE_SIZE;

		if (is_present(b, at) == present)
			continue;
		b->present[page / 8] ^= (uint8_t)(1u << page % 8);
		p->bytes = present ? p->bytes + PAGE_SIZE : p->bytes - PAGE_SIZE;
	}
}

static void clear_block(struct page_pool *p, struct block *b)
{
	mark_pages(p, b, (struct block_part){0, b->key.start, BLOCK_BYTES}, false);
}

/* Gives the gathered pages a place, now that it is clear whether they fill their block. */
static int end_gathering(struct page_pool *p)
{
	struct range *unused =
		&p->unused[p->gathered_bytes == BLOCK_BYTES ? HUGE_PAGES : SMALL_PAGES];
	struct block *b = steal_ptr(p->gathering);

	if (!b)
		return 0;
	b->place = unused->start;
	unused->start += BLOCK_BYTES;
	return write_to_criu(p, b->place, p->gathered, p->gathered_bytes);
}

/* Leaves p->gathering NULL if the pool is full. */
static int begin_gathering(struct page_pool *p, struct block_part part)
{
	const int r = end_gathering(p);
	struct block *b;

	p->is_full |= p->bytes >= p->max_bytes;
	for (int kind = 0; kind < PAGE_KINDS; kind++)
		p->is_full |= p->unused[kind].start == p->unused[kind].end;
	if (r < 0 || p->is_full)
		return r;
	b = calloc(1, sizeof(*b));
	if (!b)
		return -ENOMEM;
	b->key = (struct block_key){part.pid, part.address - part.address % BLOCK_BYTES};
	HASH_ADD(hh, p->blocks, key, sizeof(b->key), b);
	if (!b->hh.tbl) {
		free(b);
		return -ENOMEM;
	}
	p->gathering = b;
	p->gathered_bytes = 0;
	return 0;
}

int page_pool_write(struct page_pool *p, struct block_part part, const uint8_t *data)
{
	const size_t offset = part.address % BLOCK_BYTES;
	struct block *b = find_block(p, part.pid, part.address);
	int r = 0;

	if (!b) {
		r = begin_gathering(p, part);
		b = p->gathering;
	}
	if (r < 0 || !b)
		return r;
	mark_pages(p, b, part, true);
	if (b == p->gathering && offset <= p->gathered_bytes) {
		memcpy(p->gathered + offset, data, part.len);
		p->gathered_bytes = MAX(p->gathered_bytes, offset + part.len);
		r = p->gathered_bytes == BLOCK_BYTES ? end_gathering(p) : 0;
		return r < 0 ? r : 1;
	}
	if (b == p->gathering)
		r = end_gathering(p);
	if (r == 0)
		r = write_to_criu(p, b->place + offset, data, part.len);
	return r < 0 ? r : 1;
}

int page_pool_read(struct page_pool *p, struct block_part part, uint8_t *ret)
{
	const struct block *b = find_block(p, part.pid, part.address);
	const size_t offset = part.address % BLOCK_BYTES;
	int r = 0;

	if (!b)
		return 0;
	if (!has_pages(b, part))
		return -EBADMSG;
	if (b == p->gathering)
		memcpy(ret, p->gathered + offset, part.len);
	else
		r = read_from_criu(p, b->place + offset, ret, part.len);
	return r < 0 ? r : 1;
}

/* ------------------------------------------------------------------ the restore */

int page_pool_take(struct page_pool *p, struct block_part part, uint64_t *ret_address)
{
	struct block *b = find_block(p, part.pid, part.address);
	const int r = end_gathering(p);

	if (r < 0 || !b)
		return r;
	if (!has_pages(b, part))
		return -EBADMSG;
	mark_pages(p, b, part, false);
	*ret_address = b->place + part.address % BLOCK_BYTES;
	return 1;
}

void page_pool_keep(struct page_pool *p, uint32_t pid, const struct ranges *pages)
{
	for (size_t i = 0; i < pages->count; i++) {
		const struct range *range = &pages->list[i];

		for (uint64_t at = range->start; at < range->end;
		     at += block_part_at(pid, at, range->end).len) {
			struct block *b = find_block(p, pid, at);

			if (b)
				b->is_kept = true;
		}
	}
}

static int send_plan(const struct page_pool *p, const void *plan, size_t len)
{
	_cleanup_fd_ int fd = memfd_create("mosix-plan", MFD_CLOEXEC);
	const int r = fd < 0 ? -errno : fd_write_full(fd, plan, len);

	return r < 0 ? r : send_order(p, POOL_BUILD, (struct range){0, len}, fd);
}

/* The job may have unmapped much of what has arrived, and needs that room for its other pages. */
static int discard_unmarked(struct page_pool *p)
{
	_cleanup_(ranges_done) struct ranges places = {0};
	int r = 0;

	for (struct block *b = p->blocks; r == 0 && b; b = b->hh.next) {
		if (b->is_kept)
			continue;
		clear_block(p, b);
		r = ranges_add(&places, b->place, b->place + BLOCK_BYTES);
	}
	ranges_sort(&places);
	for (size_t i = 0; r == 0 && i < places.count; i++)
		r = send_order(p, POOL_DISCARD, places.list[i], -1);
	return r;
}

int page_pool_hand_over(struct page_pool *p, const void *plan, size_t len)
{
	int r = end_gathering(p);

	p->is_full = true;
	/* The job's processes inherit this value. */
	if (r == 0)
		r = expose_to_oom_killer(p, false);
	if (r == 0 && len)
		r = send_plan(p, plan, len);
	return r < 0 ? r : discard_unmarked(p);
}

void page_pool_discard(struct page_pool *p, uint32_t pid, uint64_t address)
{
	struct block *b = find_block(p, pid, address);

	if (!b)
		return;
	clear_block(p, b);
	if (b == p->gathering)
		p->gathering = NULL;
	else
		(void)send_order(p, POOL_DISCARD, (struct range){b->place, b->place + BLOCK_BYTES},
				 -1);
}

void page_pool_give_back(struct page_pool *p, uint32_t pid, uint64_t address)
{
	struct block *b = find_block(p, pid, address);

	if (!b)
		return;
	page_pool_discard(p, pid, address);
	HASH_DEL(p->blocks, b);
	free(b);
}
