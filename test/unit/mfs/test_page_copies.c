/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the patches that mosix-mfs builds from its copies of mapped pages. The test applies each
 * patch to a file that another node has changed meanwhile.
 */
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/transport/peers.h"
#include "test/unit/harness.h"

#define SIZE ((size_t)3 * PAGE)
#define OLD 'o'    /* what the kernel has read */
#define OURS 'w'   /* what programs on this node store */
#define THEIRS 't' /* what the server has by now */

static struct peer peer;
static struct inode inode = {.peer = &peer};
static uint8_t mapped[SIZE], served[SIZE];

static int set_up(void **state)
{
	memset(mapped, OLD, SIZE);
	memset(served, THEIRS, SIZE);
	inode.locks = inode.mappable_rw = 1;
	inode.writes_alone = false;
	return 0;
}

static int tear_down(void **state)
{
	page_copies_free(&inode, UINT64_MAX);
	return 0;
}

static void read_pages(size_t first, size_t count)
{
	page_copies_take(&inode, 0, first * PAGE, mapped + first * PAGE, count * PAGE,
			 count * PAGE);
}

/* Writes all pages back. Returns the number of bytes that the patch carries. */
static size_t write_back(void)
{
	uint8_t patch[SIZE / PAGE * COPIES_PATCH_MAX];
	struct packer out = packer_on(patch, sizeof(patch));
	size_t total = 0, last_page = SIZE / PAGE;

	page_copies_patch(&out, &inode, 0, mapped, SIZE);
	assert_false(out.failed);
	for (size_t at = 0; at < out.len;) {
		struct unpacker in = {.data = patch + at, .len = out.len - at};
		const uint32_t off = unpack_u32(&in), len = unpack_u32(&in);

		assert_true(len <= in.len && off + len <= SIZE);
		assert_true(off / PAGE <= last_page); /* the first page must come last */
		last_page = off / PAGE;
		memcpy(served + off, in.data, len);
		total += len;
		at += MFS_RUN_HEAD + len;
	}
	return total;
}

static void test_only_changed_words_are_written_once(void **state)
{
	read_pages(0, 3);
	mapped[5] = mapped[SIZE - 1] = OURS;
	assert_int_equal(write_back(), 8);
	assert_memory_equal(served, "ttttowootttt", 12);
	assert_memory_equal(served + SIZE - 8, "ttttooow", 8);
	assert_int_equal(write_back(), 0);
}

static void test_page_without_copy_is_written_whole(void **state)
{
	read_pages(1, 1);
	assert_int_equal(write_back(), 2 * PAGE);
	assert_memory_equal(served + PAGE - 1, "ot", 2);
	assert_memory_equal(served + SIZE - PAGE - 1, "to", 2);
}

static void test_without_locks_only_changed_bytes_are_written(void **state)
{
	inode.locks = 0;
	read_pages(0, 3);
	for (size_t at = 0; at < SIZE; at += 2)
		mapped[at] = OURS;
	assert_int_equal(write_back(), SIZE / 2);
	assert_memory_equal(served, "wtwt", 4);
}

static void test_lone_writer_gets_no_copies(void **state)
{
	inode.locks = 0;
	inode.writes_alone = true;
	read_pages(0, 3);
	assert_int_equal(write_back(), SIZE);
}

static void test_write_is_not_repeated_by_a_patch(void **state)
{
	read_pages(0, 3);
	memset(mapped + PAGE - 2, OURS, 4);
	page_copies_update(&inode, PAGE - 2, mapped + PAGE - 2, 4);
	assert_int_equal(write_back(), 0);
}

static void test_drop_keeps_newer_copies(void **state)
{
	uint64_t age;

	read_pages(0, 3);
	age = page_copies_age();
	read_pages(2, 1);
	page_copies_free(&inode, age);
	assert_int_equal(write_back(), 2 * PAGE);
	assert_int_equal(served[SIZE - 1], THEIRS);
}

static void test_largest_patch_fits(void **state)
{
	read_pages(0, 3);
	for (size_t at = 0; at < SIZE; at += 8)
		mapped[at] = OURS;
	assert_int_equal(write_back(), SIZE / 2);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(test_only_changed_words_are_written_once),
		TEST(test_page_without_copy_is_written_whole),
		TEST(test_without_locks_only_changed_bytes_are_written),
		TEST(test_lone_writer_gets_no_copies),
		TEST(test_write_is_not_repeated_by_a_patch),
		TEST(test_drop_keeps_newer_copies),
		TEST(test_largest_patch_fits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
