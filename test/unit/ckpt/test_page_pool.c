/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the pool of pages. A child with criu's library holds it, in place of criu. */
#include <sys/wait.h>

#include "ckpt/memory/page_pool.h"
#include "ckpt/preload/restore/inherited_areas.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "test/unit/harness.h"

#define BASE (5 * BLOCK_BYTES)
#define PID 2

static uint8_t block[BLOCK_BYTES], found[BLOCK_BYTES];
static struct page_pool *pool;
static pid_t holder;
static int holder_socket;

static void start_pool(uint64_t max_bytes)
{
	int sk[2], r;

	for (size_t i = 0; i < sizeof(block); i++)
		block[i] = (uint8_t)(i / PAGE_SIZE + i % 251);
	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk), 0);
	holder = fork();
	if (holder == 0) {
		close(sk[0]);
		while (inherited_areas_serve(sk[1]))
			;
		_exit(0);
	}
	close(sk[1]);
	holder_socket = sk[0];
	r = page_pool_new(&pool, holder_socket, holder, max_bytes);
	if (r == -ENOTSUP)
		skip();
	assert_int_equal(r, 0);
}

static int end_pool(void **state)
{
	pool = page_pool_free(pool);
	close(holder_socket);
	return waitpid(holder, NULL, 0) == holder ? 0 : -1;
}

static struct block_part pages(uint64_t number, uint64_t first, size_t count)
{
	return (struct block_part){PID, BASE + number * BLOCK_BYTES + first * PAGE_SIZE,
				   count * PAGE_SIZE};
}

static int write_pages(struct block_part part)
{
	return page_pool_write(pool, part, block + part.address % BLOCK_BYTES);
}

static void expect_pages(struct block_part part)
{
	assert_int_equal(page_pool_read(pool, part, found), 1);
	assert_memory_equal(found, block + part.address % BLOCK_BYTES, part.len);
}

static uint64_t holder_bytes(void)
{
	char *text;
	uint64_t kib;

	assert_int_equal(proc_read(holder, "smaps_rollup", &text), 0);
	kib = number_after(text, "\nAnonymous:", 10);
	free(text);
	return kib << 10;
}

static void latest_pages_count(void **state)
{
	start_pool(4 * BLOCK_BYTES);
	assert_int_equal(write_pages(pages(0, 0, 100)), 1);
	block[PAGE_SIZE]++;
	assert_int_equal(write_pages(pages(0, 1, 1)), 1);
	expect_pages(pages(0, 0, 100));
	assert_int_equal(write_pages(pages(0, 100, 412)), 1);
	block[0]++;
	assert_int_equal(write_pages(pages(0, 0, 1)), 1);
	expect_pages(pages(0, 0, 512));
	assert_int_equal(page_pool_bytes(pool), BLOCK_BYTES);
}

static void missing_pages_are_refused(void **state)
{
	uint64_t address;

	start_pool(4 * BLOCK_BYTES);
	assert_int_equal(write_pages(pages(0, 0, 2)), 1);
	assert_int_equal(write_pages(pages(0, 3, 2)), 1);
	assert_int_equal(page_pool_read(pool, pages(0, 0, 5), found), -EBADMSG);
	assert_int_equal(page_pool_take(pool, pages(0, 2, 1), &address), -EBADMSG);
	assert_int_equal(page_pool_read(pool, pages(1, 0, 1), found), 0);
	assert_int_equal(page_pool_take(pool, pages(0, 0, 2), &address), 1);
	assert_int_equal(page_pool_read(pool, pages(0, 0, 1), found), -EBADMSG);
	expect_pages(pages(0, 3, 2));
	page_pool_discard(pool, PID, BASE);
	assert_int_equal(page_pool_read(pool, pages(0, 3, 1), found), -EBADMSG);
	page_pool_give_back(pool, PID, BASE);
	assert_int_equal(page_pool_read(pool, pages(0, 3, 1), found), 0);
}

static void sparse_blocks_stay_small(void **state)
{
	uint64_t before;

	start_pool(4 * BLOCK_BYTES);
	before = holder_bytes();
	for (uint64_t i = 0; i < 100; i++)
		assert_int_equal(write_pages(pages(i, i % 2, 1)), 1);
	assert_in_range(holder_bytes() - before, 99 * PAGE_SIZE, 200 * PAGE_SIZE);
}

static void full_pool_keeps_its_blocks(void **state)
{
	start_pool(BLOCK_BYTES);
	assert_int_equal(write_pages(pages(0, 7, 1)), 1);
	assert_int_equal(write_pages(pages(1, 0, 512)), 1);
	assert_int_equal(write_pages(pages(2, 0, 1)), 0);
	assert_int_equal(write_pages(pages(0, 8, 1)), 1);
	expect_pages(pages(0, 7, 2));
	page_pool_discard(pool, PID, BASE + BLOCK_BYTES);
	assert_int_equal(write_pages(pages(2, 0, 1)), 0);
}

static void unmarked_blocks_go(void **state)
{
	struct range kept = {BASE + BLOCK_BYTES, BASE + BLOCK_BYTES + PAGE_SIZE};

	start_pool(4 * BLOCK_BYTES);
	for (uint64_t i = 0; i < 3; i++)
		assert_int_equal(write_pages(pages(i, 0, 512)), 1);
	page_pool_keep(pool, PID, &(struct ranges){&kept, 1, 1});
	assert_int_equal(page_pool_hand_over(pool, NULL, 0), 0);
	assert_int_equal(page_pool_bytes(pool), BLOCK_BYTES);
	expect_pages(pages(1, 0, 512));
}

#define pool_test(f) cmocka_unit_test_teardown(f, end_pool)

int main(void)
{
	const struct CMUnitTest tests[] = {
		pool_test(latest_pages_count),       pool_test(missing_pages_are_refused),
		pool_test(sparse_blocks_stay_small), pool_test(full_pool_keeps_its_blocks),
		pool_test(unmarked_blocks_go),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
