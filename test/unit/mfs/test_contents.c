/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the store in which mosix-mfs keeps the contents of files. */
#include "common/cleanup.h"
#include "mfsfuse/client/cache/contents.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "test/unit/harness.h"

#define MIB (1u << 20)

static struct inode one, other;

static struct contents_key key_of(struct inode *i, uint64_t index)
{
	return (struct contents_key){.inode = i, .index = index};
}

static bool has_item(struct contents_key key)
{
	size_t len;
	_cleanup_free_ uint8_t *bytes = contents_read(key, 0, 1, &len);

	return bytes;
}

static void assert_contents(struct contents_key key, uint64_t offset, const char *text, size_t len)
{
	size_t got = 0;
	_cleanup_free_ uint8_t *copy = contents_read(key, offset, 100, &got);

	assert_non_null(copy);
	assert_int_equal(got, len);
	assert_memory_equal(copy, text, len);
}

static int drop_all(void **state)
{
	contents_drop(&one);
	contents_drop(&other);
	return 0;
}

static void test_gaps_read_as_zeros(void **state)
{
	const struct contents_key key = key_of(&one, 0);

	assert_true(contents_put(key, "abcd", 4, CONTENTS_KEEP_FOREVER));
	contents_resize(key, 1);
	contents_write(key, 3, "x", 1);
	assert_contents(key, 0, "a\0\0x", 4);
	assert_contents(key, 9, "", 0);
}

/* The rest of its bytes are lost. */
static void test_write_does_not_bring_an_item_back(void **state)
{
	contents_write(key_of(&one, 0), 0, "x", 1);
	contents_resize(key_of(&one, 0), 1);
	assert_false(has_item(key_of(&one, 0)));
}

static void test_drop_and_expiry_leave_other_items(void **state)
{
	assert_true(contents_put(key_of(&one, 0), "a", 1, CONTENTS_KEEP_FOREVER));
	assert_true(contents_put(key_of(&one, 1), "b", 1, CONTENTS_KEEP_FOREVER));
	assert_true(contents_put(key_of(&other, 0), "c", 1, CONTENTS_KEEP_FOREVER));
	assert_true(contents_put(key_of(&other, 1), "d", 1, -1));
	contents_drop(&one);
	assert_false(has_item(key_of(&one, 0)) || has_item(key_of(&one, 1)));
	assert_false(has_item(key_of(&other, 1)));
	contents_expire();
	assert_contents(key_of(&other, 0), 0, "c", 1);
}

static void test_oldest_items_make_room_but_not_the_one_that_grows(void **state)
{
	assert_true(contents_put(key_of(&other, 0), "a", 1, CONTENTS_KEEP_FOREVER));
	for (uint64_t n = 0; n < 63; n++) {
		assert_true(contents_put(key_of(&one, n), "", 0, CONTENTS_KEEP_FOREVER));
		contents_resize(key_of(&one, n), MIB);
	}
	assert_true(has_item(key_of(&one, 0)));
	contents_write(key_of(&other, 0), MIB - 1, "z", 1);
	assert_contents(key_of(&other, 0), MIB - 1, "z", 1);
	assert_false(has_item(key_of(&one, 0)));
	assert_true(has_item(key_of(&one, 1)));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_teardown(f, drop_all)
	const struct CMUnitTest tests[] = {
		TEST(test_gaps_read_as_zeros),
		TEST(test_write_does_not_bring_an_item_back),
		TEST(test_drop_and_expiry_leave_other_items),
		TEST(test_oldest_items_make_room_but_not_the_one_that_grows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
