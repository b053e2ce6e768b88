/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps arriving pages in the memory of the criu that will restore the job, so that the job's
 * processes can inherit them (ckpt/preload/restore/inherited_areas.c). That criu waits in the job's
 * cgroup, which is charged for them.
 *
 * The pool divides the addresses of each process into blocks of BLOCK_BYTES. A block becomes a huge
 * page only if all its pages arrive in a row, so the pool takes no more memory than the pages do. A
 * block that it has refused once, it refuses for good.
 */
#ifndef MOSIX_CKPT_MEMORY_PAGE_POOL_H
#define MOSIX_CKPT_MEMORY_PAGE_POOL_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/preload/restore/inherited_plan.h"

struct page_pool;

/* Some pages of one block. */
struct block_part {
	uint32_t pid; /* in the job's pid namespace */
	uint64_t address;
	size_t len;
};

/* Returns the part of [@start, @end) that lies in the block of @start. */
struct block_part block_part_at(uint32_t pid, uint64_t start, uint64_t end);

/*
 * Creates a pool in process @criu, which waits for a message on the borrowed socket @sk. It takes
 * no further blocks once it holds @max_bytes. Returns 0, -ENOTSUP if this node cannot pass memory
 * on in this way, or another negative errno.
 */
int page_pool_new(struct page_pool **ret, int sk, pid_t criu, uint64_t max_bytes);
struct page_pool *page_pool_free(struct page_pool *p);
uint64_t page_pool_bytes(const struct page_pool *p); /* of the pages that it holds */

/*
 * These three return 1, 0 if the block is not in the pool, or a negative errno: -ENOSPC if the
 * job's cgroup is out of memory, or -EBADMSG if the block lacks one of the pages.
 */
int page_pool_write(struct page_pool *p, struct block_part part, const uint8_t *data);
int page_pool_read(struct page_pool *p, struct block_part part, uint8_t *ret);
/* Gives the pages up for a step of the plan, and stores their address in criu. */
int page_pool_take(struct page_pool *p, struct block_part part, uint64_t *ret_address);

/* Marks the blocks that hold @pages of process @pid as still to be read. */
void page_pool_keep(struct page_pool *p, uint32_t pid, const struct ranges *pages);
/*
 * Has criu carry out the @plan of @len bytes (0: none), and free all blocks that are not marked.
 * Call it once, before the request to restore. Returns 0 or a negative errno.
 */
int page_pool_hand_over(struct page_pool *p, const void *plan, size_t len);
/* Frees the block of @address, if it is in the pool. criu must be waiting for a message. */
void page_pool_discard(struct page_pool *p, uint32_t pid, uint64_t address);
/* Likewise, but its pages then count as stored elsewhere, and not as missing. */
void page_pool_give_back(struct page_pool *p, uint32_t pid, uint64_t address);

#endif
