/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the copying of memory before a move: which pages a process has, which have changed, and
 * which frames the destination accepts.
 */
#include <endian.h>
#include <fcntl.h>
#include <sys/mman.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/memory/page_sums.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/rseq.h"
#include "ckpt/transfer/page_store.h"
#include "ckpt/transfer/transfer.h"
#include "common/array.h"
#include "common/net/channel.h"
#include "test/unit/harness.h"

#define AREA (4u << 20)

static void changed_pages(void **state)
{
	const struct range range = {0x7f0000001000, 0x7f0000800000};
	static uint8_t page[PAGE_SIZE];
	struct ranges sent = {0};
	struct page_sums *s;

	assert_int_equal(page_sums_new(&s, AREA), 0);
	for (uint64_t at = 0x7f0000000000; at < 0x7f0000400000; at += PAGE_SIZE)
		assert_int_equal(page_sums_changed(s, at, page), 1);
	for (uint64_t at = 0x7f0000000000; at < 0x7f0000400000; at += PAGE_SIZE)
		assert_int_equal(page_sums_changed(s, at, page), 0);
	page[PAGE_SIZE - 1] = 1;
	assert_int_equal(page_sums_changed(s, 0x7f0000200000, page), 1);
	assert_int_equal(page_sums_changed(s, 0x7f0000200000, page), 0);
	page[PAGE_SIZE - 1] = 0;
	assert_int_equal(page_sums_changed(s, 0x7f0000200000, page), 1);

	/* All pages but the forgotten one count as sent, and none beyond them. */
	page_sums_forget(s, 0x7f0000201000);
	assert_int_equal(page_sums_sent(s, &range, &sent), 0);
	assert_int_equal(sent.count, 2);
	assert_int_equal(sent.list[0].start, range.start);
	assert_int_equal(sent.list[0].end, 0x7f0000201000);
	assert_int_equal(sent.list[1].start, 0x7f0000202000);
	assert_int_equal(sent.list[1].end, 0x7f0000400000);
	ranges_done(&sent);
	page_sums_free(s);
}

static bool covers(const struct ranges *r, const uint8_t *start, size_t len)
{
	for (size_t i = 0; i < r->count; i++) {
		if (r->list[i].start <= (uintptr_t)start &&
		    r->list[i].end >= (uintptr_t)start + len)
			return true;
	}
	return false;
}

/* Written pages are found, and holes are not. */
static void own_pages(void **state)
{
	uint8_t *mem = mmap(NULL, AREA, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	uint8_t *shared =
		mmap(NULL, AREA, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int pagemap = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
	const uint64_t start = (uintptr_t)mem;
	struct ranges pages = {0};
	struct areas areas = {0};

	assert_true(mem != MAP_FAILED && shared != MAP_FAILED && pagemap >= 0);
	madvise(mem, AREA, MADV_NOHUGEPAGE);
	mem[PAGE_SIZE] = mem[3 * PAGE_SIZE] = mem[4 * PAGE_SIZE] = 1;
	assert_int_equal(memory_areas(getpid(), &areas), 0);
	assert_true(covers(&areas.anonymous, mem, AREA));
	assert_false(covers(&areas.anonymous, shared, PAGE_SIZE));
	assert_false(covers(&areas.of_files, shared, PAGE_SIZE));
	assert_int_equal(memory_pages(pagemap, start, start + AREA, &pages), 0);
	assert_int_equal(pages.count, 2);
	assert_int_equal(pages.list[0].start, start + PAGE_SIZE);
	assert_int_equal(pages.list[0].end, start + 2 * PAGE_SIZE);
	assert_int_equal(pages.list[1].start, start + 3 * PAGE_SIZE);
	assert_int_equal(pages.list[1].end, start + 5 * PAGE_SIZE);
	areas_done(&areas);
	ranges_done(&pages);
	close(pagemap);
	munmap(mem, AREA);
	munmap(shared, AREA);
}

static void wiped_areas(void **state)
{
	uint8_t *mem = mmap(NULL, AREA, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct ranges wiped = {0};

	assert_true(mem != MAP_FAILED);
	assert_int_equal(madvise(&mem[PAGE_SIZE], PAGE_SIZE, MADV_WIPEONFORK), 0);
	assert_int_equal(memory_wiped(getpid(), &wiped), 0);
	assert_true(covers(&wiped, &mem[PAGE_SIZE], PAGE_SIZE));
	assert_false(covers(&wiped, mem, PAGE_SIZE));
	ranges_done(&wiped);
	munmap(mem, AREA);
}

static void put(uint8_t *body, size_t at, uint64_t v)
{
	v = htole64(v);
	memcpy(body + at, &v, sizeof(v));
}

static void wrong_frames(void **state)
{
	static uint8_t body[XFER_PAGES_HEAD + 2 * PAGE_SIZE];
	char *path = test_mkdir();
	int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct page_store *s;

	assert_int_equal(page_store_new(&s, dir, UINT64_MAX), 0);
	put(body, 0, 0x10000);
	put(body, 8, 2);
	assert_int_equal(page_store_put(s, body, sizeof(body)), 0);
	assert_int_equal(page_store_bytes(s), 2 * PAGE_SIZE);
	assert_int_equal(page_store_put(s, body, sizeof(body) - 1), -EPROTO);
	put(body, 0, 0x10001);
	assert_int_equal(page_store_put(s, body, sizeof(body)), -EPROTO);
	put(body, 0, UINT64_MAX - PAGE_SIZE + 1);
	assert_int_equal(page_store_put(s, body, sizeof(body)), -EPROTO);
	put(body, 0, 0x10000);
	put(body, 8, 0);
	assert_int_equal(page_store_put(s, body, sizeof(body)), -EPROTO);
	put(body, 8, XFER_STASH(XFER_STASHES));
	assert_int_equal(page_store_put(s, body, sizeof(body)), -EPROTO);

	put(body, 0, 2);
	put(body, 8, 0x10000);
	put(body, 16, 0x12000);
	assert_int_equal(page_store_map(s, body, 24), 0);
	assert_int_equal(page_store_map(s, body, 24), -EPROTO); /* a duplicate */
	assert_int_equal(page_store_map(s, body, 23), -EPROTO);
	put(body, 8, 0x20000);
	put(body, 16, 0x20000);
	assert_int_equal(page_store_map(s, body, 24), -EPROTO);
	page_store_free(s);
	close(dir);
	test_rmdir(path);
}

/* A process can have only those pages of a stash that have arrived there. */
static void stashed_pages(void **state)
{
	static uint8_t body[XFER_PAGES_HEAD + PAGE_SIZE];
	char *path = test_mkdir();
	int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct page_store *s;
	uint64_t bytes;

	assert_int_equal(page_store_new(&s, dir, UINT64_MAX), 0);
	put(body, 8, XFER_STASH(0) | 2);
	assert_int_equal(page_store_put(s, body, sizeof(body)), -EPROTO);
	for (unsigned int k = 0; k < 2; k++) {
		put(body, 8, XFER_STASH(k));
		assert_int_equal(page_store_put(s, body, sizeof(body)), 0);
	}
	put(body, 8, 0);
	put(body, 16, PAGE_SIZE);
	for (unsigned int pid = 2; pid <= 4; pid++) {
		put(body, 0, XFER_STASH(pid / 4) | pid);
		assert_int_equal(page_store_map(s, body, 24), 0);
	}
	assert_int_equal(page_store_settle_stashes(s, &bytes), 0);
	assert_int_equal(bytes, 3 * PAGE_SIZE);
	put(body, 0, XFER_STASH(2) | 5);
	assert_int_equal(page_store_map(s, body, 24), 0);
	assert_int_equal(page_store_settle_stashes(s, &bytes), -EBADMSG);
	page_store_free(s);
	close(dir);
	test_rmdir(path);
}

/* The store refuses pages beyond its memory limit. */
static void store_limit(void **state)
{
	static uint8_t body[XFER_PAGES_HEAD + PAGE_SIZE];
	char *path = test_mkdir();
	int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct page_store *s;

	assert_int_equal(page_store_new(&s, dir, 0), 0);
	put(body, 8, 2);
	assert_int_equal(page_store_put(s, body, sizeof(body)), -ENOSPC);
	page_store_free(s);
	close(dir);
	test_rmdir(path);
}

/* A full signal queue makes the image longer than a frame. */
static void rseq_areas_leave_the_images(void **state)
{
	static uint8_t queued[CHAN_FRAME_MAX], img[2 * CHAN_FRAME_MAX];
	Image__Siginfo info = IMAGE__SIGINFO__INIT, *infos = &info;
	Image__SignalQueue queue = IMAGE__SIGNAL_QUEUE__INIT;
	Image__ThreadCore thread = IMAGE__THREAD_CORE__INIT;
	Image__Rseq place = IMAGE__RSEQ__INIT;
	Image__Core core = IMAGE__CORE__INIT;
	uint32_t head[3] = {IMAGE_MAGIC_COMMON, IMAGE_MAGIC_CORE};
	struct rseq_areas found = {0}, left = {0};
	char *path = test_mkdir();
	const int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	info.has_siginfo = place.has_address = true;
	info.siginfo = (ProtobufCBinaryData){sizeof(queued), queued};
	queue.signals = &infos;
	queue.n_signals = 1;
	place.address = 0x7000;
	thread.rseq = &place;
	thread.signals_p = &queue;
	core.thread_core = &thread;
	head[2] = (uint32_t)image__core__pack(&core, img + sizeof(head));
	memcpy(img, head, sizeof(head));
	assert_int_equal(images_write(dir, "core-7.img", img, sizeof(head) + head[2]), 0);
	assert_int_equal(rseq_take(dir, &found), 0);
	assert_int_equal(found.count, 1);
	assert_int_equal(found.list[0].inner_tid, 7);
	assert_int_equal(found.list[0].address, 0x7000);
	assert_int_equal(rseq_take(dir, &left), 0);
	assert_int_equal(left.count, 0);
	assert_int_equal(images_write(dir, "core-8.img", img, sizeof(head) - 1), 0);
	assert_int_equal(rseq_take(dir, &left), -EBADMSG);
	free(found.list);
	close(dir);
	test_rmdir(path);
}

/* The kernel returns at most 512 ranges per scan. */
static void scattered_pages_are_found_once(void **state)
{
	static const size_t counts[] = {511, 512, 513, 700, 1024, 1025, 1800};
	const int pagemap = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);

	for (size_t k = 0; k < ARRAY_SIZE(counts); k++) {
		const size_t size = 2 * counts[k] * PAGE_SIZE;
		char *p = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1,
			       0);
		struct ranges pages = {0};

		(void)madvise(p, size, MADV_NOHUGEPAGE);
		for (size_t at = 0; at < size; at += 2 * PAGE_SIZE)
			p[at] = 1;
		assert_int_equal(memory_pages(pagemap, (uintptr_t)p, (uintptr_t)p + size, &pages),
				 0);
		assert_int_equal(pages.count, counts[k]);
		ranges_done(&pages);
		munmap(p, size);
	}
	close(pagemap);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(scattered_pages_are_found_once),
		cmocka_unit_test(changed_pages),
		cmocka_unit_test(own_pages),
		cmocka_unit_test(wrong_frames),
		cmocka_unit_test(stashed_pages),
		cmocka_unit_test(store_limit),
		cmocka_unit_test(rseq_areas_leave_the_images),
		cmocka_unit_test(wiped_areas),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
