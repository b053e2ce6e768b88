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
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define SAMPLES 512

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

int write_rate_measure(const char *cgroup, struct write_rate *ret)
{
	_cleanup_free_ struct survey *s = calloc(1, sizeof(*s));
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(cgroup, &pids);
	uint64_t bytes = 0;

	if (n < 0 || !s)
		return n < 0 ? n : -ENOMEM;
	for (int i = 0; i < n; i++)
		bytes += tasks_memory(pids[i]);
	s->stride = bytes / PAGE_SIZE / SAMPLES + 1;
	choose_next(s);
	for (int i = 0; i < n; i++)
		draw_from_process(s, pids[i]);
	ret->copyable = s->pages * PAGE_SIZE;
	ret->written = s->count ? ret->copyable * count_changed(s) / s->count : ret->copyable;
	return 0;
}
