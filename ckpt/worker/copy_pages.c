/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the pages of one process and sends those that have changed since they were last sent,
 * within the bandwidth limit. The source's worker calls this for each process in each round
 * (copy_rounds.c). In the last round it also sends the process's map and lists the sent pages for
 * criu to skip.
 */
#include <errno.h>
#include <math.h>
#include <sys/uio.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "ckpt/worker/copy_rounds.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define PROGRESS_MS 500 /* interval of progress events to the guest */
#define SILENCE_MS 5000 /* the destination gets a keep-alive frame after this long */
#define MAPPINGS_MAX ((size_t)TEST_NUMBER("ckpt/mappings", 1 << 16))

/* ------------------------------------------------------------------ frames */

/*
 * Enforces the bandwidth limit: sleeps until the next write is allowed, then accounts for @len
 * bytes. The last round is not limited.
 */
static void limit_bandwidth(struct source *s, size_t len)
{
	struct copier *c = s->copier;
	const int64_t now = clock_usec();

	if (!s->cmd->bandwidth || c->last_round)
		return;
	if (c->next_write_usec > now)
		usleep((useconds_t)(c->next_write_usec - now));
	else
		c->next_write_usec = now;
	c->next_write_usec += (int64_t)len * 8 / s->cmd->bandwidth;
}

/*
 * Returns the link speed in bytes per second for choosing a codec; HUGE_VAL disables compression.
 */
static double link_speed(const struct source *s)
{
	const double limit = s->cmd->bandwidth * 1e6 / 8;
	double speed;

	if (s->is_plain)
		return HUGE_VAL;
	speed = source_link_speed(s);
	return s->cmd->bandwidth && !s->copier->last_round && limit < speed ? limit : speed;
}

int copy_flush(struct source *s)
{
	struct copier *c = s->copier;
	int64_t begin = clock_usec();
	size_t len;
	const uint8_t *data = page_batch_take(c->batch, link_speed(s), &len);
	int r;

	c->sending_usec += clock_usec() - begin;
	limit_bandwidth(s, len);
	begin = clock_usec();
	r = source_write(s, data, len);
	c->sending_usec += clock_usec() - begin;
	if (r < 0 || clock_ms() - c->reported_ms < PROGRESS_MS)
		return r;
	c->reported_ms = clock_ms();
	return worker_tell_round(s->w, c->bytes_sent, c->bytes_left, c->round);
}

static int flush_if_full(struct source *s)
{
	return page_batch_is_full(s->copier->batch) ? copy_flush(s) : 0;
}

/* Sends a page of a process or a stash, after @sums has recorded it. */
int copy_page(struct source *s, uint64_t owner, struct page_sums *sums, uint64_t address,
	      const uint8_t *page)
{
	struct copier *c = s->copier;
	uint64_t original;

	if (!s->is_plain && page_sums_find_equal(sums, address, &original))
		page_batch_add_repeat(c->batch, owner, address, original);
	else
		page_batch_add_page(c->batch, owner, address, page);
	c->bytes_sent += PAGE_SIZE;
	return flush_if_full(s);
}

int copy_map(struct source *s, uint64_t owner, const struct ranges *map)
{
	size_t done = 0;
	int r;

	do {
		done += page_batch_add_map(s->copier->batch, owner, map, done);
		r = flush_if_full(s);
	} while (r == 0 && done < map->count);
	return r;
}

/* ------------------------------------------------------------------ memory */

/* Deals with the @count pages from @address on, which are in the copier's chunk. */
typedef int page_sender(struct source *s, struct copied_process *p, uint64_t address, size_t count);

static int send_changed(struct source *s, struct copied_process *p, uint64_t address, size_t count)
{
	struct page_sum sums[COPY_CHUNK / PAGE_SIZE];
	const uint8_t *data = s->copier->chunk;
	int r = 0;

	for (size_t i = 0; i < count; i++)
		sums[i] = page_sums_compute(p->sums, data + i * PAGE_SIZE);
	for (size_t i = 0; r == 0 && i < count; i++, address += PAGE_SIZE) {
		r = page_sums_record(p->sums, address, sums[i]);
		if (r > 0)
			r = copy_page(s, p->inner_pid, p->sums, address, data + i * PAGE_SIZE);
		p->has_sent = true;
	}
	return r;
}

/*
 * Finds the page in a stash, or sends it to the first that has none at this address. A stashed page
 * never changes, because other processes may rely on it. If all stashes are taken, criu saves it.
 */
static int stash_page(struct source *s, struct copied_process *p, uint64_t address,
		      const uint8_t *page)
{
	const struct page_sums *first = s->copier->stashes[0];

	/* Do not send a page again for a child that has ended before its own turn. */
	if (!s->copier->last_round && page_sums_has(p->sums, address) &&
	    !(first && page_sums_has(first, address)))
		return 0;
	page_sums_forget(p->sums, address);
	p->has_sent = true;
	for (unsigned int k = 0; k < XFER_STASHES; k++) {
		struct page_sums **stash = &s->copier->stashes[k];
		int r = 0;

		if (!*stash && page_sums_new(stash, tasks_memory(p->pid)) < 0)
			return -ENOMEM;
		if (!page_sums_has(*stash, address))
			r = page_sums_changed(*stash, address, page);
		else if (!page_sums_is_unchanged(*stash, address, page))
			continue;
		if (r > 0)
			r = copy_page(s, XFER_STASH(k), *stash, address, page);
		return r < 0 ? r : ranges_add(&p->stashed[k], address, address + PAGE_SIZE);
	}
	return 0;
}

static int send_stashed(struct source *s, struct copied_process *p, uint64_t address, size_t count)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < count; i++)
		r = stash_page(s, p, address + i * PAGE_SIZE, s->copier->chunk + i * PAGE_SIZE);
	return r;
}

/*
 * Returns the bytes read, or 0 if the first page is unreadable. Falls back to /proc/PID/mem for
 * pages that the process itself may not read. After a fork it uses only that file, because
 * process_vm_readv() would give the process its own copy of each page that it shares.
 */
static ssize_t read_memory(const struct copied_process *p, uint64_t address, uint8_t *buf,
			   size_t len)
{
	struct iovec own = {buf, len}, theirs = {(void *)(uintptr_t)address, len};
	const bool shares = p->forked || memory_leaves_parent(p->pid);
	ssize_t n = shares ? 0 : process_vm_readv(p->pid, &own, 1, &theirs, 1, 0);

	if (n < 0 && errno == ESRCH)
		return -ESRCH;
	if (n <= 0)
		n = pread(p->mem_fd, buf, len, (off_t)address);
	return n < 0 ? 0 : n - n % (ssize_t)PAGE_SIZE;
}

/* Reads a range and passes it to @fn. Leaves unreadable pages, such as guard pages, to criu. */
static int copy_range(struct source *s, struct copied_process *p, const struct range *range,
		      page_sender *fn)
{
	static const struct ranges none;

	for (uint64_t at = range->start; at < range->end;) {
		size_t len = range->end - at < COPY_CHUNK ? (size_t)(range->end - at) : COPY_CHUNK;
		ssize_t n = read_memory(p, at, s->copier->chunk, len);
		int r;

		if (n < 0)
			return (int)n;
		r = fn(s, p, at, (size_t)n / PAGE_SIZE);
		if (n == 0)
			page_sums_forget(p->sums, at);
		/* If no page has changed for a long time, send an empty map as a keep-alive. */
		if (r == 0 && clock_ms() - s->copier->reported_ms > SILENCE_MS)
			r = copy_map(s, p->inner_pid, &none) < 0 ? -EIO : copy_flush(s);
		if (r < 0)
			return r;
		at += n ? (uint64_t)n : PAGE_SIZE;
		s->copier->bytes_left -=
			s->copier->bytes_left < (uint64_t)n ? s->copier->bytes_left : (uint64_t)n;
	}
	return 0;
}

static int copy_ranges(struct source *s, struct copied_process *p, const struct ranges *ranges)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < ranges->count; i++)
		r = copy_range(s, p, &ranges->list[i], send_changed);
	return r;
}

/* ------------------------------------------------------------------ kinds of memory */

/*
 * In the last round, adds those of @pages that the destination has to the process's map, and hides
 * them from criu as ranges of @owner. Position 0 of @owner is at address @base.
 */
static int hide_sent_pages(struct copier *c, struct copied_process *p, const struct ranges *pages,
			   struct hidden_owner owner, uint64_t base)
{
	_cleanup_(ranges_done) struct ranges sent = {0};
	const bool hides = TEST_NUMBER("ckpt/hide", 1);
	int r = 0;

	for (size_t i = 0; r == 0 && i < pages->count; i++)
		r = page_sums_sent(p->sums, &pages->list[i], &sent);
	for (size_t i = 0; r == 0 && hides && i < sent.count; i++)
		r = hidden_add(&c->hidden, owner, sent.list[i].start - base,
			       sent.list[i].end - base);
	return r < 0 ? r : ranges_copy(&p->map, &sent);
}

/*
 * Sends the written pages that lie within @pages. The others stay on the list, because a later
 * round may need them.
 */
static int copy_written_in(struct source *s, struct copied_process *p, const struct ranges *pages)
{
	_cleanup_(ranges_done) struct ranges now = {0}, later = {0};
	int r;

	ranges_sort(&p->written);
	r = ranges_split(&p->written, pages, &now, &later);
	if (r == 0)
		r = copy_ranges(s, p, &now);
	if (r < 0)
		return r;
	p->written.count = 0;
	return ranges_copy(&p->written, &later);
}

/*
 * Finds the anonymous pages to consider. Reuses the scan for written pages where possible, which
 * saves another walk through the page tables.
 */
static int find_anonymous(const struct copied_process *p, int pagemap, bool last,
			  struct ranges *ret)
{
	if (p->scanned && last)
		return ranges_copy(ret, &p->present);
	if (p->scanned && !p->forked)
		return ranges_copy(ret, &p->areas.anonymous);
	return memory_pages_in(pagemap, &p->areas.anonymous, ret);
}

/* Finds the private pages that can travel in rounds. */
static int find_private(struct copied_process *p, int pagemap, bool last,
			struct ranges *ret_anonymous, struct ranges *ret_of_files)
{
	int r = pagemap < 0 ? -ESRCH : 0;

	if (r == 0 && !p->scanned) {
		areas_done(&p->areas);
		r = memory_areas(p->pid, &p->areas);
	}
	if (r == 0)
		r = find_anonymous(p, pagemap, last, ret_anonymous);
	if (r == 0)
		r = memory_changed_file_pages(pagemap, &p->areas.of_files, ret_of_files);
	if (r == 0 && p->forked)
		r = memory_keep_exclusive(pagemap, ret_of_files);
	return r;
}

/* Keeps those stashed pages that are known to be unchanged, and removes them from @pages. */
static int skip_stashed(struct copied_process *p, struct ranges *pages)
{
	_cleanup_(ranges_done) struct ranges unchanged = {0};
	int r = 0;

	ranges_sort(&p->written);
	if (p->scanned)
		r = ranges_split(pages, &p->written, NULL, &unchanged);
	for (unsigned int k = 0; r == 0 && k < XFER_STASHES; k++) {
		_cleanup_(ranges_done) struct ranges before = p->stashed[k];

		p->stashed[k] = (struct ranges){0};
		r = ranges_split(&before, &unchanged, &p->stashed[k], NULL);
		if (r == 0)
			r = ranges_remove(pages, &p->stashed[k]);
	}
	return r;
}

static int send_stashed_map(struct source *s, const struct copied_process *p, unsigned int k)
{
	const struct ranges *map = &p->stashed[k];
	int r = 0;

	for (size_t i = 0; r == 0 && i < map->count; i++)
		r = hidden_add(&s->copier->hidden, hidden_process(p->pid), map->list[i].start,
			       map->list[i].end);
	return r < 0 || !map->count ? r : copy_map(s, XFER_STASH(k) | p->inner_pid, map);
}

/* Sends those of @pages that another process has too. Leaves the process's own ones in @pages. */
static int copy_forked(struct source *s, struct copied_process *p, int pagemap,
		       struct ranges *pages)
{
	_cleanup_(ranges_done) struct ranges shared = {0};
	int r = skip_stashed(p, pages);

	if (r == 0)
		r = ranges_copy(&shared, pages);
	if (r == 0)
		r = memory_keep_exclusive(pagemap, pages);
	if (r == 0)
		r = ranges_remove(&shared, pages);
	for (size_t i = 0; r == 0 && i < shared.count; i++)
		r = copy_range(s, p, &shared.list[i], send_stashed);
	for (unsigned int k = 0; r == 0 && k < XFER_STASHES; k++) {
		ranges_sort(&p->stashed[k]);
		r = ranges_remove(&p->written, &p->stashed[k]);
		if (r == 0 && s->copier->last_round)
			r = send_stashed_map(s, p, k);
	}
	return r;
}

/*
 * A restore cannot parse the image of too many mappings, so criu saves what such a process shares.
 * Only the last round knows their number.
 */
static bool can_use_stashes(const struct copier *c, const struct copied_process *p)
{
	return c->uses_stashes && (!c->last_round || p->areas.mapping_count <= MAPPINGS_MAX);
}

static int copy_private(struct source *s, struct copied_process *p)
{
	_cleanup_(ranges_done) struct ranges anonymous = {0}, of_files = {0};
	struct copier *c = s->copier;
	_cleanup_fd_ int pagemap = proc_open(p->pid, "pagemap");
	int r = find_private(p, pagemap, c->last_round, &anonymous, &of_files);

	if (r == 0 && p->forked && can_use_stashes(c, p))
		r = copy_forked(s, p, pagemap, &anonymous);
	else if (r == 0 && p->forked)
		r = memory_keep_exclusive(pagemap, &anonymous);
	if (r == 0)
		r = p->scanned ? copy_written_in(s, p, &anonymous) : copy_ranges(s, p, &anonymous);
	if (r == 0)
		r = copy_ranges(s, p, &of_files);
	if (r == 0 && c->last_round)
		r = hide_sent_pages(c, p, &anonymous, hidden_process(p->pid), 0);
	if (r == 0 && c->last_round)
		r = hide_sent_pages(c, p, &of_files, hidden_process(p->pid), 0);
	return r;
}

static int copy_shared(struct source *s, struct copied_process *p, const struct shared_area *a,
		       struct shared_extent *known)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	int r = shared_area_pages(a, known, &pages);

	if (r == 0)
		r = copy_ranges(s, p, &pages);
	if (r == 0 && s->copier->last_round)
		r = hide_sent_pages(s->copier, p, &pages, a->file,
				    a->mapping.start - a->mapping.offset);
	return r;
}

static int copy_memory(struct source *s, struct copied_process *p)
{
	const struct shared_areas *shared = &s->copier->shared;
	struct shared_extent known = {0};
	int r = copy_private(s, p);

	for (size_t i = 0; r == 0 && i < shared->count; i++) {
		if (shared->list[i].mapping.pid == p->pid && !shared->list[i].is_taken)
			r = copy_shared(s, p, &shared->list[i], &known);
	}
	return r;
}

/*
 * Reopens /proc/PID/mem in each round, because the file refers to the address space that the
 * process had when it was opened.
 */
int copy_process(struct source *s, struct copied_process *p)
{
	int r;

	p->mem_fd = proc_open(p->pid, "mem");
	r = p->mem_fd < 0 ? -ESRCH : copy_memory(s, p);
	p->mem_fd = fd_close(p->mem_fd);
	if (r < 0 && r != -ESRCH)
		return r;
	ranges_sort(&p->map);
	return p->map.count ? copy_map(s, p->inner_pid, &p->map) : 0;
}
