/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores received pages at the destination, within a memory limit, and copies them into the
 * restored processes; see page_store.h. Each process has a sparse file in which a page's offset
 * equals its address.
 */
#include "ckpt/transfer/page_store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/process/tasks.h"
#include "ckpt/transfer/transfer.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/pack.h"
#include "common/system/proc.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define ADDRESS_MAX (1ull << 56)
#define CHUNK (128u << 10) /* a larger buffer costs page faults, and leaves the CPU's cache */
#define PROGRESS_STEP (256u << 20)
#define PROCESSES_MAX 65536u

struct process {
	uint32_t pid; /* in the job's pid namespace */
	int fd;
	struct ranges map;
	off_t hole;      /* first file hole after the start of the map's last range */
	bool incomplete; /* the map lists a page that had not arrived */
	pid_t restored;  /* pid on this node; 0 until it is found */
	UT_hash_handle hh;
};

struct page_store {
	int dir;
	uint64_t max, bytes; /* bytes that @dir may hold; bytes of pages received */
	struct process *processes;
	uint64_t ranges; /* total over all maps */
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
	*ret = s;
	return 0;
}

struct page_store *page_store_free(struct page_store *s)
{
	struct process *p, *next;

	if (!s)
		return NULL;
	HASH_ITER (hh, s->processes, p, next) {
		HASH_DEL(s->processes, p);
		fd_close(p->fd);
		ranges_done(&p->map);
		free(p);
	}
	free(s->chunk);
	free(s);
	return NULL;
}

uint64_t page_store_bytes(const struct page_store *s)
{
	return s->bytes;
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
	p->pid = pid;
	p->fd = create_page_file(s, pid);
	if (p->fd >= 0)
		HASH_ADD(hh, s->processes, pid, sizeof(p->pid), p);
	if (p->fd < 0 || !p->hh.tbl) {
		int r = p->fd < 0 ? p->fd : -ENOMEM;

		fd_close(p->fd);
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

/* Checks the header of a frame with @len bytes of memory, and looks up or adds its process. */
static int admit_pages(struct page_store *s, const uint8_t *head, size_t len, struct process **ret)
{
	const uint64_t address = le_get64(head), owner = le_get64(head + 8);

	if (owner > UINT32_MAX || !is_range(address, address + len))
		return -EPROTO;
	if (images_used(s->dir) + len > s->max)
		return -ENOSPC;
	s->bytes += len;
	return find_or_add_process(s, (uint32_t)owner, ret);
}

int page_store_put(struct page_store *s, const uint8_t *body, size_t len)
{
	struct process *p;
	int r;

	len -= XFER_PAGES_HEAD;
	r = admit_pages(s, body, len, &p);
	return r < 0 ? r : fd_pwrite_full(p->fd, body + XFER_PAGES_HEAD, len, le_get64(body));
}

/* Reads a stored page. Returns false if that page has not arrived. */
static bool read_page(int fd, uint64_t address, uint8_t ret[PAGE_SIZE])
{
	return is_range(address, address + PAGE_SIZE) &&
	       lseek(fd, (off_t)address, SEEK_DATA) == (off_t)address &&
	       pread(fd, ret, PAGE_SIZE, (off_t)address) == PAGE_SIZE;
}

int page_store_repeat(struct page_store *s, const uint8_t *body, size_t len)
{
	const size_t count = (len - XFER_PAGES_HEAD) / 8;
	uint8_t page[PAGE_SIZE];
	uint64_t previous = 0;
	struct process *p;
	int r = len % 8 ? -EPROTO : admit_pages(s, body, count * PAGE_SIZE, &p);

	for (size_t i = 0; r == 0 && i < count; i++) {
		const uint64_t original = le_get64(body + XFER_PAGES_HEAD + i * 8);

		if ((i == 0 || original != previous) && !read_page(p->fd, original, page))
			return -EPROTO;
		previous = original;
		r = fd_pwrite_full(p->fd, page, PAGE_SIZE, le_get64(body) + i * PAGE_SIZE);
	}
	return r;
}

/*
 * Adds a range to the map and checks that all its pages have arrived: a missing page is a hole in
 * the file and would read as zeros. The search for holes takes milliseconds per GiB, so it runs
 * only once, while the source saves the job.
 */
static int add_to_map(struct process *p, uint64_t start, uint64_t end)
{
	if (p->hole < (off_t)end && !p->incomplete)
		p->hole = lseek(p->fd, (off_t)start, SEEK_HOLE);
	p->incomplete = p->hole < (off_t)end;
	return ranges_add(&p->map, start, end);
}

int page_store_map(struct page_store *s, const uint8_t *body, size_t len)
{
	const uint64_t owner = le_get64(body);
	struct process *p;
	int r;

	s->ranges += len / 16;
	/* Each range needs at least one received page, which bounds the number of ranges. */
	if ((len - 8) % 16 || owner > UINT32_MAX || s->ranges > s->bytes / PAGE_SIZE)
		return -EPROTO;
	r = find_or_add_process(s, (uint32_t)owner, &p);
	for (size_t at = 8; r == 0 && at < len; at += 16) {
		const uint64_t start = le_get64(body + at), end = le_get64(body + at + 8);
		const struct ranges *m = &p->map;

		if (!is_range(start, end) || (m->count && m->list[m->count - 1].end > start))
			r = -EPROTO;
		else
			r = add_to_map(p, start, end);
	}
	return r;
}

/* ------------------------------------------------------------------ filling processes */

struct target {
	pid_t pid;
	int memory; /* /proc/PID/mem; -1 until needed */
};

/*
 * Writes through /proc/PID/mem, the only way to fill pages that the process itself may not write.
 */
static int write_through_proc(struct target *t, const uint8_t *data, size_t len, uint64_t address)
{
	if (t->memory < 0) {
		t->memory = open(proc_path(t->pid, "mem").s, O_WRONLY | O_CLOEXEC);
		if (t->memory < 0)
			return -errno;
	}
	return fd_pwrite_full(t->memory, data, len, address);
}

static int write_to_process(struct target *t, const uint8_t *data, size_t len, uint64_t address)
{
	while (len) {
		struct iovec own = {(void *)(uintptr_t)data, len};
		struct iovec theirs = {(void *)(uintptr_t)address, len};
		ssize_t n = process_vm_writev(t->pid, &own, 1, &theirs, 1, 0);

		if (n < 0 && errno == EFAULT)
			return write_through_proc(t, data, len, address);
		if (n < 0)
			return -errno;
		data += n;
		len -= (size_t)n;
		address += (uint64_t)n;
	}
	return 0;
}

static int report_progress(struct page_store *s, size_t len)
{
	s->filled += len;
	if (!s->progress.fn || s->filled - s->reported < PROGRESS_STEP)
		return 0;
	s->reported = s->filled;
	return s->progress.fn(s->progress.arg, s->filled);
}

/*
 * Copies a range into the process, freeing it in the file along the way so that the node does not
 * hold the job's memory twice.
 */
static int fill_range(struct page_store *s, int fd, struct target *t, const struct range *range)
{
	int r = 0;

	for (uint64_t at = range->start; r == 0 && at < range->end; at += CHUNK) {
		size_t len = range->end - at < CHUNK ? (size_t)(range->end - at) : CHUNK;
		ssize_t n = pread(fd, s->chunk, len, (off_t)at);

		if (n != (ssize_t)len)
			return n < 0 ? -errno : -EBADMSG;
		r = write_to_process(t, s->chunk, len, at);
		if (r == 0)
			r = report_progress(s, len);
		fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)at, (off_t)len);
	}
	return r;
}

int page_store_give(struct page_store *s, const struct page_owner *o, const struct ranges *part)
{
	struct target t = {o->pid, -1};
	int r = 0;

	if (!s->chunk)
		s->chunk = malloc(CHUNK);
	if (!s->chunk)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < part->count; i++)
		r = fill_range(s, o->fd, &t, &part->list[i]);
	fd_close(t.memory);
	return r;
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
		if (p->incomplete)
			return -EBADMSG;
	}
	return n < 0 ? n : 0;
}

bool page_store_has_owner(const struct page_store *s)
{
	for (const struct process *p = s->processes; p; p = p->hh.next) {
		if (p->map.count)
			return true;
	}
	return false;
}

int page_store_each_owner(struct page_store *s, const char *cgroup,
			  int (*fn)(void *arg, const struct page_owner *o), void *arg)
{
	int r = find_owners(s, cgroup);

	for (struct process *p = s->processes; r == 0 && p; p = p->hh.next) {
		const struct page_owner o = {p->restored, p->fd, &p->map};

		if (p->map.count)
			r = fn(arg, &o);
	}
	return r;
}

int page_store_fill(struct page_store *s, const char *cgroup, uint64_t max,
		    const struct page_progress *progress)
{
	int r = find_owners(s, cgroup);

	s->progress = *progress;
	for (struct process *p = s->processes; r == 0 && p; p = p->hh.next) {
		const struct page_owner o = {p->restored, p->fd, &p->map};

		if (!p->map.count || ranges_bytes(&p->map) > max)
			continue;
		r = page_store_give(s, &o, o.map);
		ranges_done(&p->map);
	}
	return r;
}
