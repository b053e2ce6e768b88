/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A child of the destination's worker that allocates pages of shared memory in the job's cgroup.
 * Linux charges such a page for good to the process that allocates it, so pages that the worker
 * allocated would escape the limit of the job's user.
 */
#ifndef MOSIX_CKPT_MEMORY_PAGE_ALLOCATOR_H
#define MOSIX_CKPT_MEMORY_PAGE_ALLOCATOR_H

#include <stddef.h>
#include <stdint.h>

struct page_allocator;

/* These two return 0 or a negative errno. With a @cgroup of NULL, the child stays in ours. */
int page_allocator_new(struct page_allocator **ret, const char *cgroup);
/* Allocates the pages that the tmpfs file @fd lacks in a range. */
int page_allocator_fill(struct page_allocator *a, int fd, uint64_t offset, size_t len);
/* Ends the child, and waits for that. */
struct page_allocator *page_allocator_free(struct page_allocator *a);

#endif
