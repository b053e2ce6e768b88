/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores received pages at the destination, within a memory limit, and copies them into the
 * restored processes; see page_store.h. Each process has a sparse file in which a page's offset
 * equals its address. The file holds the blocks that are not in the pool.
 */
#include "ckpt/transfer/page_store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <unistd.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/memory/page_pool.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/preload/restore/forked_plan.h"
#include "ckpt/process/shims.h"
#include "ckpt/process/tasks.h"
#include "ckpt/transfer/shared_store.h"
#include "ckpt/transfer/transfer.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/pack.h"
#include "common/system/proc.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define ADDRESS_MAX (1ull << 56)
#define CHUNK (128u << 10) /* a larger buffer costs page faults, and leaves the CPU's cache */
#define PROGRESS_STEP (32u << 20) /* PTRACE_POKEDATA may need seconds for that */
#define PROCESSES_MAX 65536u
#define UNSORTED_MAX 1024u
#define STASHED_RANGE_BYTES 128u /* about what a range in a stash takes until the restore ends */

struct page_file {
	int fd;
	uint32_t pid;          /* of its process, or 0 */
	struct ranges arrived; /* finding the file's holes would take 10 ms per GiB */
	size_t sorted;         /* their number after the last sort */
};

/* The pages that one process has in one stash. */
struct share {
	uint64_t owner;
	struct ranges map;
	UT_hash_handle hh;
};

struct process {
	uint32_t pid; /* in the job's pid namespace */
	struct page_file file;
	struct ranges map;
	pid_t restored; /* pid on this node; 0 until it is found */
	UT_hash_handle hh;
};

struct page_store {
	int dir;
	uint64_t max, bytes; /* bytes that @dir may hold; bytes of pages received */
	struct process *processes;
	struct page_file stashes[XFER_STASHES];
	struct share *shares;
	struct page_pool *pool;       /* borrowed, or NULL */
	struct shared_store *shared;  /* borrowed, or NULL */
	struct page_file shared_file; /* borrowed from it for one frame */
	uint64_t ranges;              /* total over all maps */
	uint8_t *chunk;
	struct page_progress progress;
	uint64_t filled, reported; /* bytes copied into processes: now, at the last report */
};

int page_store_new(struct page_store **ret, int dir, uint64_t max)
{
	struct page_store *s = calloc(1, sizeof(*s));

	if (!s)
		return -ENOMEM;
	s->dir = dir;
	s->max = max;
	for (unsigned int k = 0; k < XFER_STASHES; k++)
		s->stashes[k].fd = -1;
	*ret = s;
	return 0;
}

struct page_store *page_store_free(struct page_store *s)
{
	struct process *p, *next;
	struct share *share, *next_share;

	if (!s)
		return NULL;
	HASH_ITER (hh, s->processes, p, next) {
		HASH_DEL(s->processes, p);
		fd_close(p->file.fd);
		ranges_done(&p->file.arrived);
		ranges_done(&p->map);
		free(p);
	}
	HASH_ITER (hh, s->shares, share, next_share) {
		HASH_DEL(s->shares, share);
		ranges_done(&share->map);
		free(share);
	}
	for (unsigned int k = 0; k < XFER_STASHES; k++) {
		char name[32];

		snprintf(name, sizeof(name), FORKED_PAGES, k + 1);
		unlinkat(s->dir, name, 0);
		fd_close(s->stashes[k].fd);
		ranges_done(&s->stashes[k].arrived);
	}
	ranges_done(&s->shared_file.arrived);
	free(s->chunk);
	free(s);
	return NULL;
}

uint64_t page_store_bytes(const struct page_store *s)
{
	return s->bytes;
}

uint64_t page_store_used(const struct page_store *s)
{
	return images_used(s->dir) + (s->shared ? shared_store_used(s->shared) : 0) +
	       (s->pool ? page_pool_bytes(s->pool) : 0);
}

void page_store_use_pool(struct page_store *s, struct page_pool *pool)
{
	s->pool = pool;
}

void page_store_use_shared(struct page_store *s, struct shared_store *shared)
{
	s->shared = shared;
}

void page_store_report_to(struct page_store *s, const struct page_progress *progress)
{
	s->progress = *progress;
}

static int report_progress(struct page_store *s, size_t len)
{
	s->filled += len;
	if (!s->progress.fn || s->filled - s->reported < PROGRESS_STEP)
		return 0;
	s->reported = s->filled;
	return s->progress.fn(s->progress.arg, s->filled);
}

/* ------------------------------------------------------------------ receiving pages */

static int create_page_file(const struct page_store *s, uint32_t pid)
{
	char name[32];
	int fd;

	/*
	 * This name cannot clash with an image. The file is unlinked at once and lives until it is
	 * closed.
	 */
	snprintf(name, sizeof(name), "memory-%u", pid);
	fd = openat(s->dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	unlinkat(s->dir, name, 0);
	return fd;
}

static int find_or_add_process(struct page_store *s, uint32_t pid, struct process **ret)
{
	struct process *p;

	HASH_FIND(hh, s->processes, &pid, sizeof(pid), p);
	*ret = p;
	if (p)
		return 0;
	if (!pid || HASH_COUNT(s->processes) == PROCESSES_MAX)
		return -EPROTO;
	p = calloc(1, sizeof(*p));
	if (!p)
		return -ENOMEM;
	p->pid = p->file.pid = pid;
	p->file.fd = create_page_file(s, pid);
	if (p->file.fd >= 0)
		HASH_ADD(hh, s->processes, pid, sizeof(p->pid), p);
	if (p->file.fd < 0 || !p->hh.tbl) {
		int r = p->file.fd < 0 ? p->file.fd : -ENOMEM;

		fd_close(p->file.fd);
		free(p);
		return r;
	}
	*ret = p;
	return 0;
}

static bool is_range(uint64_t start, uint64_t end)
{
	return start % PAGE_SIZE == 0 && end % PAGE_SIZE == 0 && start < end && end <= ADDRESS_MAX;
}

static bool has_room(const struct page_store *s, uint64_t bytes)
{
	return page_store_used(s) + bytes <= s->max;
}

/* Returns k for an owner with XFER_STASH(k), and at least XFER_STASHES for any other. */
static uint64_t stash_of(uint64_t owner)
{
	return (owner >> 32) - 1;
}

static int open_forked_pages(const struct page_store *s, unsigned int number)
{
	char name[32];
	int fd;

	snprintf(name, sizeof(name), FORKED_PAGES, number);
	fd = openat(s->dir, name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : fd;
}

static int find_or_add_file(struct page_store *s, uint64_t owner, struct page_file **ret)
{
	const uint64_t k = stash_of(owner);
	struct process *p;
	int r;

	if (k < XFER_STASHES && owner == XFER_STASH(k)) {
		if (s->stashes[k].fd < 0)
			s->stashes[k].fd = open_forked_pages(s, (unsigned int)k + 1);
		*ret = &s->stashes[k];
		return MIN(s->stashes[k].fd, 0);
	}
	if (owner > UINT32_MAX)
		return -EPROTO;
	r = find_or_add_process(s, (uint32_t)owner, &p);
	if (r == 0)
		*ret = &p->file;
	return r;
}

static int write_pages(const struct page_store *s, const struct page_file *f, const uint8_t *pages,
		       size_t len, uint64_t address)
{
	struct block_part part;
	int r = 0;

	for (size_t at = 0; r >= 0 && at < len; at += part.len) {
		part = block_part_at(f->pid, address + at, address + len);
		r = s->pool && f->pid ? page_pool_write(s->pool, part, pages + at) : 0;
		if (r == 0)
			r = fd_pwrite_full(f->fd, pages + at, part.len, part.address);
	}
	return MIN(r, 0);
}

static int store_pages(const struct page_store *s, struct page_file *f, const uint8_t *pages,
		       size_t len, uint64_t address)
{
	const int r = write_pages(s, f, pages, len, address);

	if (f->arrived.count > 2 * f->sorted + UNSORTED_MAX) {
		ranges_sort(&f->arrived);
		f->sorted = f->arrived.count;
	}
	return r < 0 ? r : ranges_add(&f->arrived, address, address + len);
}

int page_store_announce(struct page_store *s, uint32_t slot, const uint8_t *body, size_t len)
{
	return s->shared ? shared_store_announce(s->shared, slot, body, len) : -EPROTO;
}

static bool is_shared_file(const struct page_store *s, uint64_t owner)
{
	return s->shared && owner >= SHARED_OWNER && owner < SHARED_OWNER + SHARED_FILES_MAX;
}

/* Checks the header of a frame with @len bytes of memory, and looks up or adds its file. */
static int admit_pages(struct page_store *s, const uint8_t *head, size_t len,
		       struct page_file **ret)
{
	const uint64_t address = le_get64(head), owner = le_get64(head + 8);

	if (!is_range(address, address + len))
		return -EPROTO;
	if (!has_room(s, len))
		return -ENOSPC;
	s->bytes += len;
	if (!is_shared_file(s, owner))
		return find_or_add_file(s, owner, ret);
	s->shared_file.fd =
		shared_store_admit(s->shared, (uint32_t)owner - SHARED_OWNER, address, len);
	s->shared_file.arrived.count = 0;
	*ret = &s->shared_file;
	return MIN(s->shared_file.fd, 0);
}

int page_store_put(struct page_store *s, const uint8_t *body, size_t len)
{
	struct page_file *f;
	int r;

	len -= XFER_PAGES_HEAD;
	r = admit_pages(s, body, len, &f);
	return r ? r : store_pages(s, f, body + XFER_PAGES_HEAD, len, le_get64(body));
}

/* Reads a stored page. Returns false if that page has not arrived. */
static bool read_page(const struct page_store *s, const struct page_file *f, uint64_t address,
		      uint8_t ret[PAGE_SIZE])
{
	int r = is_range(address, address + PAGE_SIZE) ? 0 : -EPROTO;

	if (r == 0 && s->pool && f->pid)
		r = page_pool_read(s->pool, (struct block_part){f->pid, address, PAGE_SIZE}, ret);
	if (r)
		return r > 0;
	return lseek(f->fd, (off_t)address, SEEK_DATA) == (off_t)address &&
	       pread(f->fd, ret, PAGE_SIZE, (off_t)address) == PAGE_SIZE;
}

int page_store_repeat(struct page_store *s, const uint8_t *body, size_t len)
{
	const size_t count = (len - XFER_PAGES_HEAD) / 8;
	uint8_t page[PAGE_SIZE];
	uint64_t previous = 0;
	struct page_file *f;
	int r = len % 8 ? -EPROTO : admit_pages(s, body, count * PAGE_SIZE, &f);

	for (size_t i = 0; r == 0 && i < count; i++) {
		const uint64_t original = le_get64(body + XFER_PAGES_HEAD + i * 8);

		if ((i == 0 || original != previous) && !read_page(s, f, original, page))
			return -EPROTO;
		previous = original;
		r = store_pages(s, f, page, PAGE_SIZE, le_get64(body) + i * PAGE_SIZE);
	}
	return r;
}

static int find_or_add_share(struct page_store *s, uint64_t owner, struct ranges **ret)
{
	struct share *share;

	HASH_FIND(hh, s->shares, &owner, sizeof(owner), share);
	if (!share) {
		if (HASH_COUNT(s->shares) == PROCESSES_MAX)
			return -EPROTO;
		share = calloc(1, sizeof(*share));
		if (!share)
			return -ENOMEM;
		share->owner = owner;
		HASH_ADD(hh, s->shares, owner, sizeof(owner), share);
		if (!share->hh.tbl) {
			free(share);
			return -ENOMEM;
		}
	}
	*ret = &share->map;
	return 0;
}

/* Looks up or adds the map that gets @count more ranges. */
static int admit_ranges(struct page_store *s, uint64_t owner, size_t count, struct ranges **ret)
{
	struct process *p;
	int r;

	if (stash_of(owner) < XFER_STASHES && (uint32_t)owner) {
		if (!has_room(s, count * STASHED_RANGE_BYTES))
			return -ENOSPC;
		s->max -= count * STASHED_RANGE_BYTES;
		return find_or_add_share(s, owner, ret);
	}
	s->ranges += count;
	/* Each range needs at least one received page, which bounds the number of ranges. */
	if (owner > UINT32_MAX || s->ranges > s->bytes / PAGE_SIZE)
		return -EPROTO;
	r = find_or_add_process(s, (uint32_t)owner, &p);
	if (r == 0)
		*ret = &p->map;
	return r;
}

static int map_shared_file(struct page_store *s, uint32_t slot, const uint8_t *body, size_t len)
{
	int r = 0;

	for (size_t at = 8; r == 0 && at < len; at += 16) {
		const uint64_t start = le_get64(body + at), end = le_get64(body + at + 8);

		r = is_range(start, end) ? shared_store_keep(s->shared, slot, start, end) : -EPROTO;
	}
	return r;
}

int page_store_map(struct page_store *s, const uint8_t *body, size_t len)
{
	const uint64_t owner = le_get64(body);
	struct ranges *m;
	int r;

	if ((len - 8) % 16)
		return -EPROTO;
	if (is_shared_file(s, owner))
		return map_shared_file(s, (uint32_t)owner - SHARED_OWNER, body, len);
	r = admit_ranges(s, owner, len / 16, &m);
	for (size_t at = 8; r == 0 && at < len; at += 16) {
		const uint64_t start = le_get64(body + at), end = le_get64(body + at + 8);

		if (!is_range(start, end) || (m->count && m->list[m->count - 1].end > start))
			r = -EPROTO;
		else
			r = ranges_add(m, start, end);
	}
	return r;
}

/* ------------------------------------------------------------------ stashes */

const struct ranges *page_store_map_of(const struct page_store *s, uint64_t owner)
{
	static const struct ranges none;
	const uint32_t pid = (uint32_t)owner;
	struct share *share;
	struct process *p;

	if (owner == pid) {
		HASH_FIND(hh, s->processes, &pid, sizeof(pid), p);
		return p ? &p->map : &none;
	}
	HASH_FIND(hh, s->shares, &owner, sizeof(owner), share);
	return share ? &share->map : &none;
}

static int copy_pages(struct page_store *s, int from_fd, int to_fd, const struct ranges *pages)
{
	int r = has_room(s, ranges_bytes(pages)) ? 0 : -ENOSPC;

	for (size_t i = 0; r == 0 && i < pages->count; i++) {
		off_t from = (off_t)pages->list[i].start, to = from;

		while (r == 0 && (uint64_t)from < pages->list[i].end) {
			const size_t len = MIN(pages->list[i].end - (uint64_t)from, PROGRESS_STEP);
			const ssize_t n = copy_file_range(from_fd, &from, to_fd, &to, len, 0);

			if (n <= 0)
				return n < 0 ? -errno : -EBADMSG;
			r = report_progress(s, (size_t)n);
		}
	}
	return r;
}

int page_store_settle_stashes(struct page_store *s, uint64_t *ret_bytes)
{
	uint64_t bytes = 0;

	for (unsigned int k = 0; k < XFER_STASHES; k++)
		ranges_sort(&s->stashes[k].arrived);
	for (const struct share *share = s->shares; share; share = share->hh.next) {
		if (!ranges_has_all(&s->stashes[stash_of(share->owner)].arrived, &share->map))
			return -EBADMSG;
		bytes += ranges_bytes(&share->map);
	}
	*ret_bytes = bytes;
	return 0;
}

int page_store_copy_stashed(struct page_store *s, unsigned int k, const struct ranges *pages,
			    unsigned int number)
{
	_cleanup_fd_ int fd = open_forked_pages(s, number);

	return fd < 0 ? fd : copy_pages(s, s->stashes[k].fd, fd, pages);
}

/* ------------------------------------------------------------------ filling processes */

/* Returns how many bytes it has written before a page that the process itself may not write. */
static ssize_t write_to_process(pid_t pid, const uint8_t *data, size_t len, uint64_t address)
{
	const struct iovec own = {(void *)(uintptr_t)data, len};
	const struct iovec theirs = {(void *)(uintptr_t)address, len};
	const ssize_t n = process_vm_writev(pid, &own, 1, &theirs, 1, 0);

	if (n < 0)
		return errno == EFAULT ? 0 : -errno;
	return n;
}

/* Reads at most CHUNK bytes of a block. Frees them if they are in the file. */
static int take_chunk(struct page_store *s, const struct process *p, struct block_part part)
{
	const int r = s->pool ? page_pool_read(s->pool, part, s->chunk) : 0;
	ssize_t n;

	if (r)
		return MIN(r, 0);
	n = pread(p->file.fd, s->chunk, part.len, (off_t)part.address);
	if (n != (ssize_t)part.len)
		return n < 0 ? -errno : -EBADMSG;
	fallocate(p->file.fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)part.address, n);
	return 0;
}

/* Calls @fn for each chunk of @pages. Its @ends_block is true for the last one in a block. */
static int each_chunk(struct page_store *s, const struct process *p, const struct ranges *pages,
		      int (*fn)(struct page_store *s, const struct process *p,
				struct block_part part, bool ends_block, void *arg),
		      void *arg)
{
	int r = 0;

	if (!s->chunk)
		s->chunk = malloc(CHUNK);
	if (!s->chunk)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < pages->count; i++) {
		const struct range *range = &pages->list[i];
		const uint64_t after = i + 1 < pages->count ? range[1].start : ADDRESS_MAX;

		for (uint64_t at = range->start, next; r == 0 && at < range->end; at = next) {
			const struct block_part part =
				block_part_at(p->pid, at, MIN(range->end, at + CHUNK));

			next = at + part.len < range->end ? at + part.len : after;
			r = fn(s, p, part, next / BLOCK_BYTES != at / BLOCK_BYTES, arg);
		}
	}
	return r;
}

/*
 * Frees the pages along the way, so that the node does not hold the job's memory twice. Those that
 * it cannot write go into the file, because the pool ends with criu.
 */
static int fill_chunk(struct page_store *s, const struct process *p, struct block_part part,
		      bool ends_block, void *left)
{
	int r = take_chunk(s, p, part);
	const ssize_t n =
		r < 0 ? r : write_to_process(p->restored, s->chunk, part.len, part.address);

	if (n < 0)
		return (int)n;
	if ((size_t)n < part.len) {
		const uint64_t start = part.address + (uint64_t)n;

		r = fd_pwrite_full(p->file.fd, s->chunk + n, part.len - (size_t)n, start);
		if (r == 0)
			r = ranges_add(left, start, part.address + part.len);
	}
	if (r == 0)
		r = report_progress(s, part.len);
	if (s->pool && ends_block)
		page_pool_discard(s->pool, p->pid, part.address);
	return r;
}

static int fill_process(struct page_store *s, struct process *p)
{
	_cleanup_(ranges_done) struct ranges all = p->map;

	p->map = (struct ranges){0};
	return each_chunk(s, p, &all, fill_chunk, &p->map);
}

static int poke_chunk(struct page_store *s, const struct process *p, struct block_part part,
		      bool ends_block, void *traced)
{
	int r = take_chunk(s, p, part);

	if (r == 0)
		r = shims_poke(traced, part.address, s->chunk, part.len);
	return r < 0 ? r : report_progress(s, part.len);
}

static int poke_process(struct page_store *s, const struct process *p)
{
	_cleanup_fd_ int memory = open(proc_path(p->restored, "mem").s, O_WRONLY | O_CLOEXEC);
	struct shims traced = {.pid = p->restored, .memory = memory};

	return memory < 0 ? -errno : each_chunk(s, p, &p->map, poke_chunk, &traced);
}

static bool has_all_pages(struct process *p)
{
	ranges_sort(&p->file.arrived);
	return ranges_has_all(&p->file.arrived, &p->map);
}

int page_store_forget(struct page_store *s, uint32_t pid, const struct ranges *pages)
{
	struct process *p;

	HASH_FIND(hh, s->processes, &pid, sizeof(pid), p);
	return p ? ranges_remove(&p->map, pages) : 0;
}

static int take_back_chunk(struct page_store *s, const struct process *p, struct block_part part,
			   bool ends_block, void *unused)
{
	int r = page_pool_read(s->pool, part, s->chunk);

	if (r > 0)
		r = fd_pwrite_full(p->file.fd, s->chunk, part.len, part.address);
	if (r == 0 && ends_block)
		page_pool_give_back(s->pool, p->pid, part.address);
	return r;
}

int page_store_take_back(struct page_store *s, uint32_t pid, struct range range)
{
	_cleanup_(ranges_done) struct ranges pages = {0};
	struct range blocks = {roundup(range.start, BLOCK_BYTES),
			       range.end / BLOCK_BYTES * BLOCK_BYTES};
	struct process *p;
	int r;

	HASH_FIND(hh, s->processes, &pid, sizeof(pid), p);
	if (!p || blocks.start >= blocks.end)
		return 0;
	r = ranges_split(&(struct ranges){&blocks, 1, 1}, &p->map, &pages, NULL);
	return r < 0 ? r : each_chunk(s, p, &pages, take_back_chunk, NULL);
}

int page_store_keep_rest(struct page_store *s)
{
	for (struct process *p = s->processes; p; p = p->hh.next) {
		if (!has_all_pages(p))
			return -EBADMSG;
		page_pool_keep(s->pool, p->pid, &p->map);
	}
	return 0;
}

/*
 * Matches the stored processes with the restored ones in @cgroup. Returns -ESRCH if a process is
 * missing, -EBADMSG if one lacks pages.
 */
static int find_owners(struct page_store *s, const char *cgroup)
{
	_cleanup_free_ pid_t *list = NULL;
	int n = tasks_list(cgroup, &list);
	struct process *p;
	pid_t inner;

	for (int i = 0; i < n; i++) {
		uint32_t number;

		if (proc_ns_pid(list[i], &inner) < 0)
			continue;
		number = (uint32_t)inner;
		HASH_FIND(hh, s->processes, &number, sizeof(number), p);
		if (p)
			p->restored = list[i];
	}
	for (p = s->processes; n >= 0 && p; p = p->hh.next) {
		if (p->map.count && !p->restored)
			return -ESRCH;
		if (!has_all_pages(p))
			return -EBADMSG;
	}
	return n < 0 ? n : 0;
}

int page_store_fill(struct page_store *s, const char *cgroup)
{
	int r = find_owners(s, cgroup);

	for (struct process *p = s->processes; r == 0 && p; p = p->hh.next)
		r = fill_process(s, p);
	s->pool = NULL;
	return r;
}

int page_store_fill_protected(struct page_store *s)
{
	int r = 0;

	for (const struct process *p = s->processes; r == 0 && p; p = p->hh.next)
		if (p->map.count)
			r = poke_process(s, p);
	return r;
}
