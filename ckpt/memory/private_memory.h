/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where a process has memory of its own: its large private mappings, and the pages that are there.
 */
#ifndef MOSIX_CKPT_MEMORY_PRIVATE_MEMORY_H
#define MOSIX_CKPT_MEMORY_PRIVATE_MEMORY_H

#include <stdbool.h>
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

/* Appends a range; one that continues the last becomes part of it. 0 or -ENOMEM. */
int ranges_add(struct ranges *r, uint64_t start, uint64_t end);
void ranges_done(struct ranges *r);
uint64_t ranges_bytes(const struct ranges *r);
int ranges_copy(struct ranges *ret, const struct ranges *from);
/* Puts the ranges in ascending order, and joins those that touch or overlap. */
void ranges_sort(struct ranges *r);
/* Divides @a into what is in @b, too, and what is not. Both are in ascending order. Adds to the
 * results; 0 or -ENOMEM. */
int ranges_split(const struct ranges *a, const struct ranges *b, struct ranges *ret_both,
		 struct ranges *ret_rest);

/* One range for each mapping, in ascending order. */
struct areas {
	struct ranges anonymous;
	struct ranges of_files; /* writable ones only */
};

/* True for the ring of io_setup(2). The kernel may write into the memory of a process that has one
 * even after the freeze. */
bool memory_is_aio_ring(const struct proc_mapping *m);
/* Fills the empty @ret. A process with such a ring has no areas. 0 or negative. */
int memory_areas(pid_t pid, struct areas *ret);
void areas_done(struct areas *a);
/* The pages of anonymous memory in [start, end) that have contents, in memory or swapped out.
 * @pagemap is the process's file of that name. Adds to @ret; 0 or negative. */
int memory_pages(int pagemap, uint64_t start, uint64_t end, struct ranges *ret);
/* The same for each of @areas. */
int memory_pages_in(int pagemap, const struct ranges *areas, struct ranges *ret);
/* The same for @areas that map files: finds the pages of which the process has its own copy. */
int memory_changed_file_pages(int pagemap, const struct ranges *areas, struct ranges *ret);
/* Removes from @pages those that another process has, too, and those that are swapped out. */
int memory_keep_exclusive(int pagemap, struct ranges *pages);
/* Pages of [start, end) that count as there to userfaultfd(2): also those that read as zeros and
 * take no memory. */
int memory_touched(int pagemap, uint64_t start, uint64_t end, struct ranges *ret);
/* Areas that are empty in a process that is forked (MADV_WIPEONFORK). Adds to @ret. */
int memory_wiped(pid_t pid, struct ranges *ret);
/* Returns the bytes of anonymous and shared memory of a process. A page that n processes share
 * counts 1/n. */
uint64_t memory_share(pid_t pid);
/* True if sharing pages since a fork saves the process more than a tenth of its memory. */
bool memory_is_shared(pid_t pid);

#endif
