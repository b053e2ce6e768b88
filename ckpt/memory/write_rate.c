/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Estimates the write rate by reading a random sample of the job's pages twice, without stopping or
 * tracing the job. See write_rate.h.
 */
#include "ckpt/memory/write_rate.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/shared_memory.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define SAMPLES 512
#define COMPARED_PER_COPY \
	32 /* the downtime compares this many shared pages in the time of a copy */

struct sample {
	pid_t pid;
	uint64_t address;
	uint8_t contents[PAGE_SIZE];
};

struct survey {
	uint64_t stride; /* one sample is drawn from each run of this many pages */
	uint64_t pages;  /* pages counted so far */
	uint64_t next;   /* index of the next page to draw */
	size_t count;
	struct sample samples[SAMPLES];
};

/*
 * Reads through /proc/PID/mem: unlike process_vm_readv(), that can be killed while it waits for the
 * lock on the memory map.
 */
static bool read_page(const struct sample *s, uint8_t *ret)
{
	_cleanup_fd_ int memory = proc_open(s->pid, "mem");

	return memory >= 0 && pread(memory, ret, PAGE_SIZE, (off_t)s->address) == PAGE_SIZE;
}

static void choose_next(struct survey *s)
{
	s->next = s->count * s->stride + arc4random() % s->stride;
}

static void draw_from_range(struct survey *s, pid_t pid, const struct range *range)
{
	const uint64_t first = s->pages;

	s->pages += (range->end - range->start) / PAGE_SIZE;
	while (s->next < s->pages && s->count < SAMPLES) {
		struct sample *sample = &s->samples[s->count++];

		sample->pid = pid;
		sample->address = range->start + (s->next - first) * PAGE_SIZE;
		choose_next(s);
	}
}

/* Counts and samples the pages of a process that a live move can copy before the freeze. */
static void draw_from_process(struct survey *s, pid_t pid)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	_cleanup_(areas_done) struct areas areas = {0};
	_cleanup_fd_ int pagemap = proc_open(pid, "pagemap");

	if (pagemap < 0 || memory_areas(pid, &areas) < 0 || !areas.anonymous.count ||
	    memory_pages_in(pagemap, &areas.anonymous, &pages) < 0 ||
	    (memory_is_fork_shared(pid) && memory_keep_exclusive(pagemap, &pages) < 0))
		return;
	for (size_t i = 0; i < pages.count; i++)
		draw_from_range(s, pid, &pages.list[i]);
}

struct shared_search {
	const struct shared_areas *areas;
	struct ranges mappings;
};

static int add_shared_mapping(void *arg, const struct proc_mapping *m)
{
	const struct hidden_owner file = hidden_file(m->dev, m->inode, m->name);
	struct shared_search *search = arg;

	for (size_t i = 0; m->shared && i < search->areas->count; i++) {
		const struct shared_area *a = &search->areas->list[i];

		if (!a->has_code && hidden_is_same(a->file, file))
			return ranges_add(&search->mappings, m->start, m->end);
	}
	return 0;
}

/* A shared page counts for each process that maps it, as it does in the size of the job. */
static void draw_from_shared(struct survey *s, pid_t pid, const struct shared_areas *areas)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	_cleanup_fd_ int pagemap = proc_open(pid, "pagemap");
	struct shared_search search = {.areas = areas};

	if (pagemap >= 0 && proc_maps_each(pid, add_shared_mapping, &search) == 0)
		(void)memory_pages_in(pagemap, &search.mappings, &pages);
	ranges_done(&search.mappings);
	for (size_t i = 0; i < pages.count; i++)
		draw_from_range(s, pid, &pages.list[i]);
}

static uint64_t resident_bytes(pid_t pid)
{
	_cleanup_free_ char *text = NULL;

	if (proc_read(pid, "status", &text) < 0)
		return 0;
	return (number_after(text, "\nRssAnon:", 10) + number_after(text, "\nRssShmem:", 10)) << 10;
}

/*
 * Returns how many samples change within a second. An unreadable page counts as changed: the job
 * has probably replaced it.
 */
static size_t count_changed(struct survey *s)
{
	uint8_t now[PAGE_SIZE];
	size_t changed = 0;

	for (size_t i = 0; i < s->count; i++)
		(void)read_page(&s->samples[i], s->samples[i].contents);
	sleep(1);
	for (size_t i = 0; i < s->count; i++)
		changed += !read_page(&s->samples[i], now) ||
			   memcmp(now, s->samples[i].contents, PAGE_SIZE) != 0;
	return changed;
}

int write_rate_measure(const char *cgroup, dev_t shm_dev, struct write_rate *ret)
{
	_cleanup_(shared_areas_done) struct shared_areas shared = {0};
	_cleanup_free_ struct survey *s = calloc(1, sizeof(*s));
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(cgroup, &pids);
	uint64_t bytes = 0, private_pages;

	if (n < 0 || !s)
		return n < 0 ? n : -ENOMEM;
	for (int i = 0; i < n; i++)
		bytes += resident_bytes(pids[i]);
	s->stride = bytes / PAGE_SIZE / SAMPLES + 1;
	choose_next(s);
	for (int i = 0; i < n; i++)
		draw_from_process(s, pids[i]);
	private_pages = s->pages;
	(void)shared_areas_find(&shared, pids, n, shm_dev);
	for (int i = 0; shared.count && i < n; i++)
		draw_from_shared(s, pids[i], &shared);
	ret->copyable = (s->pages - (s->pages - private_pages) / COMPARED_PER_COPY) * PAGE_SIZE;
	ret->written = s->count ? ret->copyable * count_changed(s) / s->count : ret->copyable;
	return 0;
}
