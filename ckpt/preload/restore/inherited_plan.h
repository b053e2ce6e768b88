/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How the worker tells inherited_areas.c to hold pages in criu (ckpt/memory/page_pool.h), and which
 * mappings to build of them (ckpt/worker/inherited_restore.h).
 */
#ifndef MOSIX_PRELOAD_INHERITED_PLAN_H
#define MOSIX_PRELOAD_INHERITED_PLAN_H

#include <stdint.h>

/* The size and alignment of a huge page. */
#define BLOCK_BYTES (UINT64_C(2) << 20)

/*
 * No message for criu begins with a zero byte. A new layout of anything in this file needs a new
 * number, because an upgrade can replace the library under a running worker.
 */
#define POOL_MAGIC UINT64_C(0x316c6f6f70000000)

enum pool_order {
	POOL_MAP_HUGE,  /* maps @bytes; the answer is a uint64_t with their address, or 0 */
	POOL_MAP_SMALL, /* the same for memory that gets no huge pages */
	POOL_DISCARD,   /* frees @bytes from @address on */
	POOL_BUILD,     /* carries the descriptor of a plan of @bytes */
};

/* Travels on criu's socket, whenever criu waits for a message. */
struct pool_request {
	uint64_t magic;
	uint64_t order; /* enum pool_order */
	uint64_t address, bytes;
};

/* criu passes these descriptors to mmap(). */
#define INHERITED_FD (-42) /* with the number of an area as the offset */
#define PADDING_FD (-43)   /* with the start of its entry in the image */

/* Processes keep their areas here until criu moves them into place. V8 uses all lower addresses. */
#define WAITING_ZONE_START (UINT64_C(0x40) << 40)
#define WAITING_ZONE_END (UINT64_C(0x50) << 40)

/* Each generation copies the page tables. Beyond this many, copying the pages is as fast. */
#define INHERITED_GENERATIONS 16

/* A plan consists of this head and the three arrays that it counts. */
struct inherited_head {
	uint64_t run_count, area_count, step_count;
};

/* Adjacent mappings of one process. They pass through criu's forks as one mapping. */
struct inherited_run {
	uint64_t start, end;
	uint64_t first_step, step_count;
	uint32_t lineage[INHERITED_GENERATIONS]; /* the PIDs from init down to that process */
	uint32_t generations;                    /* their number */
	uint32_t flags;                          /* for mmap() */
	char *place; /* the library notes where the current process has the run, if it does */
};

/* One mapping of a run. If it has at least BLOCK_BYTES, as much padding follows it in the image. */
struct inherited_area {
	uint64_t start, end;
	uint64_t run;
	char *place; /* the library notes where the area waits, in its own process */
};

struct inherited_step {
	uint64_t start, end;
	uint64_t from; /* in the pool */
};

#endif
