/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the large private mappings of a process and the pages in them that have contents, and
 * measures how much memory it still shares since a fork. Also defines the lists of address ranges
 * that worker and guest use for a job's memory.
 */
#ifndef MOSIX_CKPT_MEMORY_PRIVATE_MEMORY_H
#define MOSIX_CKPT_MEMORY_PRIVATE_MEMORY_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define PAGE_SIZE 4096u
#define MEMORY_AREA_MIN (1u << 20) /* criu saves smaller mappings as fast as we would copy them */

struct proc_mapping;

struct range {
	uint64_t start, end;
};

struct ranges {
	struct range *list;
	size_t count, size;
};

/*
 * Appends a range, merging it with the last one if it starts where that ends. Returns 0 or -ENOMEM.
 */
int ranges_add(struct ranges *r, uint64_t start, uint64_t end);
void ranges_done(struct ranges *r);
uint64_t ranges_bytes(const struct ranges *r);
int ranges_copy(struct ranges *ret, const struct ranges *from);
/* Sorts the ranges by address and merges those that touch or overlap. */
void ranges_sort(struct ranges *r);
/*
 * Splits @a: appends the parts that are also in @b to @ret_both, and the others to @ret_rest. Both
 * inputs must be sorted, and either output may be NULL. Returns 0 or -ENOMEM.
 */
int ranges_split(const struct ranges *a, const struct ranges *b, struct ranges *ret_both,
		 struct ranges *ret_rest);
/* These three need lists as ranges_sort() leaves them. The first two return 0 or -ENOMEM. */
int ranges_remove(struct ranges *r, const struct ranges *other);
int ranges_merge(struct ranges *r, const struct ranges *other);
bool ranges_has_all(const struct ranges *r, const struct ranges *other);

/* The large private mappings of a process: one range per mapping, in ascending order. */
struct areas {
	struct ranges anonymous;
	struct ranges of_files; /* writable ones only */
	size_t mapping_count;   /* of all kinds and sizes */
};

/* True for the ring of io_setup(2). The kernel may write into the memory of a process that has one
 * even after the freeze. */
bool memory_is_aio_ring(const struct proc_mapping *m);
/*
 * Finds the areas of a process; @ret must be empty. A process with an AIO ring has none. Returns 0
 * or a negative errno.
 */
int memory_areas(pid_t pid, struct areas *ret);
void areas_done(struct areas *a);
/*
 * Adds to @ret the anonymous pages in [start, end) that have contents, whether present or swapped
 * out. @pagemap is the open /proc/PID/pagemap. Returns 0 or a negative errno.
 */
int memory_pages(int pagemap, uint64_t start, uint64_t end, struct ranges *ret);
/* Calls memory_pages() for each of @areas. */
int memory_pages_in(int pagemap, const struct ranges *areas, struct ranges *ret);
/* Adds to @ret the pages in the file mappings @areas of which the process has a private copy. */
int memory_changed_file_pages(int pagemap, const struct ranges *areas, struct ranges *ret);
/* Removes from @pages those that another process also maps, and those that are swapped out. */
int memory_keep_exclusive(int pagemap, struct ranges *pages);
/* Adds to @ret the mappings that a forked child finds empty (MADV_WIPEONFORK). */
int memory_wiped(pid_t pid, struct ranges *ret);
/* True in a split of @pid, after which it shares no pages with its parent and its siblings. */
bool memory_leaves_parent(pid_t pid);
/* Returns the bytes of anonymous and shared memory of a process. A page that n processes share
 * counts 1/n, except for a process that leaves the others in a split. */
uint64_t memory_proportional_bytes(pid_t pid);
/* True if sharing pages since a fork would save more than a tenth of its memory after a move. */
bool memory_is_fork_shared(pid_t pid);
/* True if tracking the writes of this process is faster than comparing its pages. */
bool memory_is_large(pid_t pid);

#endif
