/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how batches of pages reach the destination's store: repeated, compressed or malformed. */
#include <math.h>
#include <sys/mman.h>

#include "ckpt/memory/page_sums.h"
#include "ckpt/transfer/codec.h"
#include "ckpt/transfer/page_batch.h"
#include "ckpt/transfer/page_store.h"
#include "test/unit/harness.h"

#define PAGES 1200u
#define BASE 0x10000000u
#define SLOW_LINK 1.0 /* slower than every codec */

static struct page_batch batch;
static uint8_t memory[PAGES][PAGE_SIZE];

static struct {
	char *path;
	int dir, socket;
	pid_t process;
	struct stream *stream;
	struct page_store *store;
	struct xfer_receiver *receiver;
	size_t wire_bytes;
} peer;

static int peer_start(void **state)
{
	int pair[2];

	peer.path = test_mkdir();
	peer.dir = open(peer.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	peer.process = getpid();
	peer.wire_bytes = 0;
	test_socketpair(pair);
	peer.socket = pair[1];
	assert_int_equal(stream_new_plain(&peer.stream, pair[0]), 0);
	assert_int_equal(page_store_new(&peer.store, peer.dir, UINT64_MAX), 0);
	return xfer_receiver_new(&peer.receiver, peer.stream, peer.dir, UINT64_MAX, peer.store);
}

static int peer_end(void **state)
{
	xfer_receiver_free(peer.receiver);
	page_store_free(peer.store);
	stream_free(peer.stream);
	close(peer.socket);
	close(peer.dir);
	test_rmdir(peer.path);
	return 0;
}

static int deliver(const uint8_t *data, size_t len)
{
	int r = 0;

	peer.wire_bytes += len;
	for (size_t at = 0, n; r == 0 && at < len; at += n) {
		n = len - at < 50000 ? len - at : 50000;
		assert_int_equal(write(peer.socket, data + at, n), n);
		while ((r = xfer_receiver_pump(peer.receiver, NULL)) > 0)
			;
	}
	return r;
}

static int deliver_batch(double link)
{
	size_t len;
	const uint8_t *data = page_batch_take(&batch, link, &len);

	return deliver(data, len);
}

static void send_round(struct page_sums *sums, double link)
{
	for (uint64_t i = 0, at = BASE, original; i < PAGES; i++, at += PAGE_SIZE) {
		if (!page_sums_changed(sums, at, memory[i]))
			continue;
		if (page_sums_find_equal(sums, at, &original))
			page_batch_add_repeat(&batch, peer.process, at, original);
		else
			page_batch_add_page(&batch, peer.process, at, memory[i]);
		if (page_batch_is_full(&batch))
			assert_int_equal(deliver_batch(link), 0);
	}
	assert_int_equal(deliver_batch(link), 0);
}

/* The store's directory stands in for the cgroup of the restored process, which is this one. */
static int hand_memory_over(void)
{
	struct range all = {BASE, BASE + sizeof(memory)};
	char procs[16];

	page_batch_add_map(&batch, peer.process, &(struct ranges){&all, 1, 1}, 0);
	assert_int_equal(deliver_batch(HUGE_VAL), 0);
	snprintf(procs, sizeof(procs), "%d\n", peer.process);
	test_write(test_path(peer.path, "cgroup.procs"), procs);
	return page_store_fill(peer.store, peer.path);
}

static void expect_same_memory(void)
{
	void *restored = mmap((void *)BASE, sizeof(memory), PROT_READ | PROT_WRITE,
			      MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);

	assert_ptr_equal(restored, BASE);
	assert_int_equal(hand_memory_over(), 0);
	assert_int_equal(memcmp(restored, memory, sizeof(memory)), 0);
	munmap(restored, sizeof(memory));
}

static size_t send_once(double link)
{
	struct page_sums *sums;

	assert_int_equal(page_sums_new(&sums, sizeof(memory)), 0);
	send_round(sums, link);
	page_sums_free(sums);
	expect_same_memory();
	return peer.wire_bytes;
}

static void fill_random(void *data, size_t len)
{
	for (size_t i = 0; i < len / 2; i++)
		memcpy((char *)data + 2 * i, &(uint16_t){random()}, 2);
}

static void equal_pages_travel_once(void **state)
{
	fill_random(memory[0], sizeof(memory) / 3);
	memset(memory[PAGES / 3], 0, sizeof(memory) / 3);
	memcpy(memory[PAGES / 3 * 2], memory[0], sizeof(memory) / 3);
	assert_in_range(send_once(HUGE_VAL), sizeof(memory) / 3, sizeof(memory) * 35 / 100);
}

static void slow_link_compresses(void **state)
{
	memset(memory, 'x', sizeof(memory));
	for (size_t i = 0; i < PAGES; i++)
		fill_random(memory[i], PAGE_SIZE / 8);
	assert_in_range(send_once(SLOW_LINK), sizeof(memory) / 8, sizeof(memory) / 6);
}

static void noise_does_not_grow(void **state)
{
	fill_random(memory, sizeof(memory));
	assert_in_range(send_once(SLOW_LINK), sizeof(memory), sizeof(memory) + 1000);
}

/*
 * Uses few different contents, so that a page often equals one that has changed since it was sent.
 */
static void originals_change(void **state)
{
	struct page_sums *sums;

	assert_int_equal(page_sums_new(&sums, 0), 0);
	for (int round = 0; round < 20; round++) {
		for (size_t i = 0; i < PAGES / 2; i++)
			memset(memory[random() % PAGES], random() % 200, PAGE_SIZE);
		send_round(sums, round % 2 ? SLOW_LINK : HUGE_VAL);
	}
	page_sums_free(sums);
	expect_same_memory();
}

static void repeat_of_missing_page(void **state)
{
	page_batch_add_page(&batch, 2, 2 * BASE, memory[0]);
	page_batch_add_repeat(&batch, 2, 3 * BASE, BASE);
	assert_int_equal(deliver_batch(HUGE_VAL), -EPROTO);
}

static int deliver_packed(enum codec codec, const uint8_t *frames, size_t len)
{
	static uint8_t packed[XFER_BATCH_MAX];

	len = codec_compress(codec, frames, len, packed + XFER_HEADER,
			     sizeof(packed) - XFER_HEADER);
	assert_true(len > 0);
	xfer_head_pack(&(struct xfer_head){XFER_PACKED, codec, len}, packed);
	return deliver(packed, XFER_HEADER + len);
}

static void hostile_batches(void **state)
{
	uint8_t other[XFER_HEADER];
	const uint8_t *frames;
	size_t len;

	memset(memory, 0, sizeof(memory));
	page_batch_add_page(&batch, 2, BASE, memory[0]);
	frames = page_batch_take(&batch, HUGE_VAL, &len);
	xfer_head_pack(&(struct xfer_head){.kind = XFER_STATE}, other);
	for (enum codec c = CODEC_LZ4; c < _CODEC_COUNT; c++) {
		assert_int_equal(deliver_packed(c, frames, len), 0);
		assert_int_equal(deliver_packed(c, frames, len - 1), -EPROTO);
		assert_int_equal(deliver_packed(c, frames, len + 1), -EPROTO);
		assert_int_equal(deliver_packed(c, other, sizeof(other)), -EPROTO);
		assert_int_equal(deliver_packed(c, (void *)memory, XFER_BATCH_MAX + 1), -EPROTO);
	}
	assert_int_equal(deliver_packed(_CODEC_COUNT, frames, len), -EPROTO);
}

static void link_chooses_codec(void **state)
{
	const struct codec_trial text[] = {[CODEC_LZ4] = {600e6, 0.5}, [CODEC_ZSTD] = {250e6, 0.3}};
	const struct codec_trial noise[] = {[CODEC_LZ4] = {3e9, 1}, [CODEC_ZSTD] = {1e9, 0.97}};

	assert_int_equal(codec_best(text, 12e6), CODEC_ZSTD);
	assert_int_equal(codec_best(text, 200e6), CODEC_LZ4);
	assert_int_equal(codec_best(text, 600e6), CODEC_NONE);
	assert_int_equal(codec_best(noise, 12e6), CODEC_NONE);
}

static void map_of_missing_page(void **state)
{
	page_batch_add_page(&batch, peer.process, BASE, memory[0]);
	page_batch_add_page(&batch, peer.process, BASE + sizeof(memory) - PAGE_SIZE, memory[0]);
	assert_int_equal(hand_memory_over(), -EBADMSG);
}

#define peer_test(f) cmocka_unit_test_setup_teardown(f, peer_start, peer_end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(equal_pages_travel_once), peer_test(slow_link_compresses),
		peer_test(noise_does_not_grow),     peer_test(originals_change),
		peer_test(repeat_of_missing_page),  peer_test(hostile_batches),
		peer_test(map_of_missing_page),     cmocka_unit_test(link_chooses_codec),
	};

	srandom(1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
