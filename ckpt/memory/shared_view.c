/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads shared memory through a mapping; see shared_view.h. The running job may remove pages at any
 * time, so each access expects SIGBUS. The threads need no lock: each takes the next piece of the
 * work from an atomic counter, and writes only the results of that piece.
 */
#include "ckpt/memory/shared_view.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/userfaultfd.h>

#include "ckpt/memory/parallel.h"
#include "common/cleanup.h"

#define THREAD_PAGES 2048u /* a further thread pays for this many pages */
#define PIECE_PAGES 256u
#define WINDOW_PAGES 4096u /* for one mincore() */
#define AHEAD_PAGES 8u
#define CACHE_LINE 64u

struct comparison {
	const uint8_t *data;
	const struct page_sums *sums;
	uint32_t *numbers; /* of the pages in the file */
	bool *unchanged;
	size_t count;
	atomic_size_t next;
};

static thread_local sigjmp_buf *volatile escape; /* set while this thread reads a view */

static void on_bus_error(int sig)
{
	if (escape)
		siglongjmp(*escape, 1);
	signal(sig, SIG_DFL);
	raise(sig);
}

/*
 * Makes the reading of a hole raise SIGBUS. Otherwise it would give the job a page that no limit of
 * its user counts. With a read-only file, this works only for a private mapping.
 */
static int guard_holes(const struct shared_view *v)
{
	static int uffd = -1; /* serves all views */
	struct uffdio_api api = {.api = UFFD_API, .features = UFFD_FEATURE_SIGBUS};
	struct uffdio_register all = {.range = {(uintptr_t)v->data, v->bytes},
				      .mode = UFFDIO_REGISTER_MODE_MISSING};

	if (uffd < 0) {
		uffd = (int)syscall(SYS_userfaultfd, O_CLOEXEC | UFFD_USER_MODE_ONLY);
		if (uffd < 0 || ioctl(uffd, UFFDIO_API, &api) < 0)
			return -errno;
	}
	return ioctl(uffd, UFFDIO_REGISTER, &all) < 0 ? -errno : 0;
}

int shared_view_update(struct shared_view *v, int fd)
{
	const struct sigaction action = {.sa_handler = on_bus_error, .sa_flags = SA_NODEFER};
	uint64_t pages;
	struct stat st;
	void *data;

	if (fstat(fd, &st) < 0 || sigaction(SIGBUS, &action, NULL) < 0)
		return -errno;
	pages = (uint64_t)st.st_size / PAGE_SIZE;
	if (pages > UINT32_MAX)
		return -EFBIG;
	if (v->data)
		data = mremap(v->data, v->bytes, pages * PAGE_SIZE, MREMAP_MAYMOVE);
	else
		data = mmap(NULL, pages * PAGE_SIZE, PROT_READ, MAP_PRIVATE, fd, 0);
	if (data == MAP_FAILED)
		return -errno;
	*v = (struct shared_view){data, pages * PAGE_SIZE};
	return guard_holes(v);
}

void shared_view_done(struct shared_view *v)
{
	if (v->data)
		munmap(v->data, v->bytes);
	*v = (struct shared_view){0};
}

/* mincore() is eight times faster than SEEK_HOLE, but only SEEK_DATA tells swap from a hole. */
int shared_view_pages(const struct shared_view *v, int fd, struct ranges *ret)
{
	uint8_t resident[WINDOW_PAGES];
	struct range window = {0};
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < v->bytes;) {
		const off_t found = lseek(fd, (off_t)at, SEEK_DATA);
		const uint64_t start = (uint64_t)found;

		if (found < 0 || start >= v->bytes)
			return found < 0 && errno != ENXIO ? -errno : 0;
		if (start >= window.end) {
			window = (struct range){
				start, MIN(start + (uint64_t)WINDOW_PAGES * PAGE_SIZE, v->bytes)};
			if (mincore(v->data + start, window.end - start, resident) < 0)
				return -errno;
		}
		at = start + PAGE_SIZE;
		while (at < window.end && resident[(at - window.start) / PAGE_SIZE] & 1)
			at += PAGE_SIZE;
		r = ranges_add(ret, start, at);
	}
	return r;
}

bool shared_view_read(const struct shared_view *v, uint64_t offset, void *ret, size_t len)
{
	sigjmp_buf here;

	if (sigsetjmp(here, 0)) {
		escape = NULL;
		return false;
	}
	escape = &here;
	memcpy(ret, v->data + offset, len);
	escape = NULL;
	return true;
}

/* ------------------------------------------------------------------ comparing */

static uint64_t offset_of(const struct comparison *c, size_t i)
{
	return (uint64_t)c->numbers[i] * PAGE_SIZE;
}

/* A CPU reads ahead only within a page. Asking for a part of each of the next saves a fifth. */
static void compare_page(struct comparison *c, size_t i)
{
	const size_t part = PAGE_SIZE / AHEAD_PAGES;

	for (size_t k = 1; k <= AHEAD_PAGES && i + k < c->count; k++) {
		const uint8_t *ahead = c->data + offset_of(c, i + k) + PAGE_SIZE - k * part;

		for (size_t at = 0; at < part; at += CACHE_LINE)
			__builtin_prefetch(ahead + at, 0, 2);
	}
	c->unchanged[i] =
		page_sums_is_unchanged(c->sums, offset_of(c, i), c->data + offset_of(c, i));
}

static void compare_pieces(void *arg, size_t thread)
{
	struct comparison *c = arg;
	sigjmp_buf here;
	size_t first;

	(void)sigsetjmp(here, 0); /* the rest of that piece counts as changed */
	escape = &here;
	while ((first = atomic_fetch_add(&c->next, PIECE_PAGES)) < c->count) {
		for (size_t i = first; i < MIN(first + PIECE_PAGES, c->count); i++)
			compare_page(c, i);
	}
	escape = NULL;
}

int shared_view_compare(const struct shared_view *v, const struct page_sums *sums,
			const struct ranges *pages, bool hurry, struct ranges *ret)
{
	const size_t count = ranges_bytes(pages) / PAGE_SIZE;
	_cleanup_free_ uint32_t *numbers = calloc(count + 1, sizeof(*numbers));
	_cleanup_free_ bool *unchanged = calloc(count + 1, sizeof(*unchanged));
	struct comparison c = {
		.data = v->data, .sums = sums, .numbers = numbers, .unchanged = unchanged};
	int r = 0;

	if (!numbers || !unchanged)
		return -ENOMEM;
	for (size_t i = 0; i < pages->count; i++) {
		assert(pages->list[i].end <= v->bytes);
		for (uint64_t at = pages->list[i].start; at < pages->list[i].end; at += PAGE_SIZE)
			numbers[c.count++] = (uint32_t)(at / PAGE_SIZE);
	}
	parallel_each(hurry ? count / THREAD_PAGES + 1 : 1, compare_pieces, &c);
	for (size_t i = 0; r == 0 && i < count; i++) {
		if (!unchanged[i])
			r = ranges_add(ret, offset_of(&c, i), offset_of(&c, i) + PAGE_SIZE);
	}
	return r;
}
