/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the layout of packed records, and that no cursor leaves its buffer. */
#include "common/pack.h"
#include "test/unit/harness.h"

static const uint8_t record[] = {1,  2,  3,  4,  5, 6, 7, 8, 9,   10, 11,
				 12, 13, 14, 15, 2, 0, 0, 0, 'h', 'i'};

static void pack_record(struct packer *p)
{
	pack_u8(p, 1);
	pack_u16(p, 0x0302);
	pack_u32(p, 0x07060504);
	pack_u64(p, 0x0f0e0d0c0b0a0908);
	pack_blob(p, "hi", 2);
}

static void test_numbers_at_an_offset_are_little_endian(void **state)
{
	uint8_t buf[5] = {0};

	le_put(buf + 1, 0xff030201, 3);
	assert_memory_equal(buf, "\0\1\2\3\0", 5);
	assert_int_equal(le_get(record + 1, 3), 0x040302);
	assert_int_equal(le_get16(record + 1), 0x0302);
	assert_int_equal(le_get32(record + 3), 0x07060504);
	assert_int_equal(le_get64(record + 7), 0x0f0e0d0c0b0a0908);
}

static void test_a_packer_grows(void **state)
{
	struct packer p = {0};

	for (int i = 0; i < 100; i++)
		pack_record(&p);
	assert_false(p.failed);
	assert_int_equal(p.len, 100 * sizeof(record));
	for (size_t at = 0; at < p.len; at += sizeof(record))
		assert_memory_equal(p.data + at, record, sizeof(record));
	free(p.data);
}

static void test_a_fixed_packer_stops_at_the_first_misfit(void **state)
{
	uint8_t buf[sizeof(record)];

	for (size_t size = 0; size <= sizeof(buf); size++) {
		struct packer p = packer_on(buf, size);

		memset(buf, 0xee, sizeof(buf));
		pack_record(&p);
		assert_int_equal(p.failed, size < sizeof(record));
		assert_true(p.len <= size);
		for (size_t i = 0; i < sizeof(buf); i++)
			assert_int_equal(buf[i], i < p.len ? record[i] : 0xee);
	}
}

static void test_a_record_is_read_back(void **state)
{
	struct unpacker u = {.data = record, .len = sizeof(record)};
	size_t len;

	assert_true(unpack_bool(&u));
	assert_int_equal(unpack_u16(&u), 0x0302);
	assert_int_equal(unpack_u32(&u), 0x07060504);
	assert_int_equal(unpack_u64(&u), 0x0f0e0d0c0b0a0908);
	assert_ptr_equal(unpack_blob(&u, 2, &len), record + 19);
	assert_true(len == 2 && u.len == 0 && !u.failed);
}

static void test_a_failed_unpacker_yields_zeros(void **state)
{
	struct unpacker u = {.data = record, .len = 3}, blob = {.data = record + 15, .len = 6};
	uint8_t copy[2];
	size_t len;

	unpack_copy(&u, copy, 2);
	assert_memory_equal(copy, record, 2);
	assert_int_equal(unpack_u16(&u), 0);
	assert_int_equal(unpack_u8(&u), 0);
	unpack_copy(&u, copy, 1);
	assert_true(u.failed && copy[0] == 0);
	assert_null(unpack_blob(&blob, 1, &len));
	assert_true(blob.failed && len == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_numbers_at_an_offset_are_little_endian),
		cmocka_unit_test(test_a_packer_grows),
		cmocka_unit_test(test_a_fixed_packer_stops_at_the_first_misfit),
		cmocka_unit_test(test_a_record_is_read_back),
		cmocka_unit_test(test_a_failed_unpacker_yields_zeros),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
