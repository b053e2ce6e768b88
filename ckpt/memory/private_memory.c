/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements lists of address ranges, and finds a process's private memory in its /proc files maps,
 * pagemap, smaps and smaps_rollup. See private_memory.h.
 */
#include "ckpt/memory/private_memory.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "ckpt/preload/environment.h"
#include "ckpt/process/pagemap.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/number.h"
#include "common/system/kernel_file.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define REGIONS 1024
#define ENTRIES 4096u /* entries of /proc/PID/pagemap read at a time */
/* For smaller processes, comparing page hashes is as fast as tracking writes. */
#define LARGE ((uint64_t)TEST_NUMBER("ckpt/watched-kib", 16384) << 10)
#define ENTRY_EXCLUSIVE (UINT64_C(1) << 56)

static int ranges_append(struct ranges *r, uint64_t start, uint64_t end)
{
	return ARRAY_APPEND(r->list, r->size, r->count, (struct range){start, end});
}

int ranges_add(struct ranges *r, uint64_t start, uint64_t end)
{
	if (!r->count || r->list[r->count - 1].end != start)
		return ranges_append(r, start, end);
	r->list[r->count - 1].end = end;
	return 0;
}

int ranges_copy(struct ranges *ret, const struct ranges *from)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < from->count; i++)
		r = ranges_add(ret, from->list[i].start, from->list[i].end);
	return r;
}

static int by_start(const void *a, const void *b)
{
	const struct range *x = a, *y = b;

	return x->start < y->start ? -1 : x->start > y->start;
}

void ranges_sort(struct ranges *r)
{
	size_t last = 0;

	if (!r->count)
		return;
	qsort(r->list, r->count, sizeof(*r->list), by_start);
	for (size_t i = 1; i < r->count; i++) {
		if (r->list[i].start > r->list[last].end)
			r->list[++last] = r->list[i];
		else if (r->list[i].end > r->list[last].end)
			r->list[last].end = r->list[i].end;
	}
	r->count = last + 1;
}

/* Returns the index of the first range that ends after @address. */
static size_t ranges_seek(const struct ranges *r, uint64_t address)
{
	size_t low = 0, high = r->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (r->list[middle].end <= address)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

int ranges_split(const struct ranges *a, const struct ranges *b, struct ranges *ret_both,
		 struct ranges *ret_rest)
{
	size_t k = a->count ? ranges_seek(b, a->list[0].start) : 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < a->count; i++) {
		const uint64_t end = a->list[i].end;

		for (uint64_t at = a->list[i].start, next; r == 0 && at < end; at = next) {
			struct ranges *to = ret_rest;

			while (k < b->count && b->list[k].end <= at)
				k++;
			if (k == b->count || b->list[k].start >= end) {
				next = end;
			} else if (b->list[k].start > at) {
				next = b->list[k].start;
			} else {
				next = MIN(b->list[k].end, end);
				to = ret_both;
			}
			if (to)
				r = ranges_add(to, at, next);
		}
	}
	return r;
}

int ranges_remove(struct ranges *r, const struct ranges *other)
{
	_cleanup_(ranges_done) struct ranges all = *r;

	*r = (struct ranges){0};
	return ranges_split(&all, other, NULL, r);
}

int ranges_merge(struct ranges *r, const struct ranges *other)
{
	const bool needs_sort =
		r->count && other->count && other->list[0].start < r->list[r->count - 1].end;
	const int result = ranges_copy(r, other);

	if (needs_sort)
		ranges_sort(r);
	return result;
}

bool ranges_has_all(const struct ranges *r, const struct ranges *other)
{
	for (size_t i = 0; i < other->count; i++) {
		const struct range *x = &other->list[i];
		const size_t k = ranges_seek(r, x->start);

		if (k == r->count || r->list[k].start > x->start || r->list[k].end < x->end)
			return false;
	}
	return true;
}

uint64_t ranges_bytes(const struct ranges *r)
{
	uint64_t n = 0;

	for (size_t i = 0; i < r->count; i++)
		n += r->list[i].end - r->list[i].start;
	return n;
}

void ranges_done(struct ranges *r)
{
	free(r->list);
	*r = (struct ranges){0};
}

bool memory_is_aio_ring(const struct proc_mapping *m)
{
	return strncmp(m->name, "/[aio]", strlen("/[aio]")) == 0;
}

static int add_area(void *arg, const struct proc_mapping *m)
{
	struct areas *a = arg;

	a->mapping_count++;
	if (memory_is_aio_ring(m))
		return 1;
	/* [vdso] and the like belong to the kernel. */
	if (m->shared || m->end - m->start < MEMORY_AREA_MIN || strncmp(m->name, "[v", 2) == 0)
		return 0;
	if (!m->dev)
		return ranges_append(&a->anonymous, m->start, m->end);
	return m->writable ? ranges_append(&a->of_files, m->start, m->end) : 0;
}

int memory_areas(pid_t pid, struct areas *ret)
{
	const int r = proc_maps_each(pid, add_area, ret);

	if (r)
		areas_done(ret);
	return r < 0 ? r : 0;
}

void areas_done(struct areas *a)
{
	ranges_done(&a->anonymous);
	ranges_done(&a->of_files);
	a->mapping_count = 0;
}

/* Adds the present or swapped pages that are in none of the PAGE_IS_* categories in @without. */
static int find_pages(int pagemap, uint64_t start, uint64_t end, uint64_t without,
		      struct ranges *ret)
{
	struct page_region regions[REGIONS];
	int r = 0;

	while (r == 0 && start < end) {
		struct pm_scan_arg scan = {
			.size = sizeof(scan),
			.start = start,
			.end = end,
			.vec = (uintptr_t)regions,
			.vec_len = REGIONS,
			.category_inverted = without,
			.category_mask = without,
			.category_anyof_mask = PAGE_IS_PRESENT | PAGE_IS_SWAPPED,
			.return_mask = PAGE_IS_PRESENT | PAGE_IS_SWAPPED,
		};
		int n = pagemap_scan(pagemap, &scan);

		if (n < 0)
			return -errno;
		for (int i = 0; r == 0 && i < n; i++)
			r = ranges_add(ret, regions[i].start, regions[i].end);
		start = scan.walk_end;
	}
	return r;
}

/* Does not filter by PAGE_IS_FILE, which would slow the scan down. */
int memory_pages(int pagemap, uint64_t start, uint64_t end, struct ranges *ret)
{
	return find_pages(pagemap, start, end, PAGE_IS_PFNZERO, ret);
}

static int find_pages_in(int pagemap, const struct ranges *areas, uint64_t without,
			 struct ranges *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < areas->count; i++)
		r = find_pages(pagemap, areas->list[i].start, areas->list[i].end, without, ret);
	return r;
}

int memory_pages_in(int pagemap, const struct ranges *areas, struct ranges *ret)
{
	return find_pages_in(pagemap, areas, PAGE_IS_PFNZERO, ret);
}

int memory_changed_file_pages(int pagemap, const struct ranges *areas, struct ranges *ret)
{
	return find_pages_in(pagemap, areas, PAGE_IS_PFNZERO | PAGE_IS_FILE, ret);
}

static int add_exclusive(int pagemap, const struct range *range, struct ranges *ret)
{
	uint64_t entries[ENTRIES];
	int r = 0;

	for (uint64_t at = range->start; r == 0 && at < range->end;) {
		const size_t count = MIN((range->end - at) / PAGE_SIZE, ENTRIES);
		const ssize_t n = pread(pagemap, entries, count * sizeof(*entries),
					(off_t)(at / PAGE_SIZE * sizeof(*entries)));

		if (n <= 0)
			return n < 0 ? -errno : -ESRCH;
		for (size_t i = 0; r == 0 && i < (size_t)n / sizeof(*entries); i++, at += PAGE_SIZE)
			if (entries[i] & ENTRY_EXCLUSIVE)
				r = ranges_add(ret, at, at + PAGE_SIZE);
	}
	return r;
}

int memory_keep_exclusive(int pagemap, struct ranges *pages)
{
	struct ranges exclusive = {0};
	int r = 0;

	for (size_t i = 0; r == 0 && i < pages->count; i++)
		r = add_exclusive(pagemap, &pages->list[i], &exclusive);
	ranges_done(pages);
	*pages = exclusive;
	return r;
}

int memory_wiped(pid_t pid, struct ranges *ret)
{
	_cleanup_file_ FILE *f = NULL;
	_cleanup_free_ char *line = NULL;
	struct range area = {0}, next;
	size_t size = 0;
	int r = 0;

	f = fopen(proc_path(pid, "smaps").s, "re");
	if (!f)
		return -errno;
	while (r == 0 && getline(&line, &size, f) > 0) {
		/* Lines such as "Anonymous:" begin with a hexadecimal digit, too. */
		if (sscanf(line, "%" SCNx64 "-%" SCNx64 " ", &next.start, &next.end) == 2)
			area = next;
		if (strncmp(line, "VmFlags:", 8) == 0 && strstr(line, " wf"))
			r = ranges_add(ret, area.start, area.end);
	}
	return r == 0 && !feof(f) ? -errno : r;
}

bool memory_leaves_parent(pid_t pid)
{
	const char *graft = getenv(GRAFT_ENV);

	return graft && number_after(graft, "", 10) == (uint64_t)pid;
}

uint64_t memory_proportional_bytes(pid_t pid)
{
	_cleanup_free_ char *text = NULL;

	if (proc_read(pid, "smaps_rollup", &text) < 0)
		return 0;
	if (memory_leaves_parent(pid))
		return (kernel_file_number(text, "Anonymous:") + kernel_file_number(text, "Swap:"))
		       << 10;
	return (kernel_file_number(text, "Pss_Anon:") + kernel_file_number(text, "Pss_Shmem:") +
		kernel_file_number(text, "SwapPss:"))
	       << 10;
}

bool memory_is_fork_shared(pid_t pid)
{
	_cleanup_free_ char *text = NULL;

	if (memory_leaves_parent(pid) && proc_first_child(pid) == 0)
		return false;
	if (proc_read(pid, "smaps_rollup", &text) < 0)
		return true;
	/* Compare the process's proportional share of its anonymous pages with their total. */
	return kernel_file_number(text, "Pss_Anon:") <
	       kernel_file_number(text, "Anonymous:") / 10 * 9;
}

bool memory_is_large(pid_t pid)
{
	return tasks_memory(pid) >= LARGE;
}
