/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which texts count as numbers. */
#include "common/array.h"
#include "common/fd.h"
#include "common/number.h"
#include "test/unit/harness.h"

static void test_only_digits_in_range_are_accepted(void **state)
{
	static const char *const refused[] = {"",
					      " 7",
					      "+7",
					      "-7",
					      "7 ",
					      "7\n",
					      "7x",
					      "0x7",
					      "a",
					      "7.0",
					      "4",
					      "11",
					      "18446744073709551623"};

	assert_int_equal(number_parse("5", 5, 10), 5);
	assert_int_equal(number_parse("010", 5, 10), 10);
	assert_int_equal(number_parse("0", 0, 0), 0);
	assert_int_equal(number_parse("9223372036854775807", 0, INT64_MAX), INT64_MAX);
	assert_int_equal(number_parse("9223372036854775808", 0, INT64_MAX), -EINVAL);
	for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
		assert_int_equal(number_parse(refused[i], 5, 10), -EINVAL);
}

static void test_the_lax_form_allows_blanks_and_a_plus(void **state)
{
	assert_int_equal(number_parse_lax(" \t+7", 0, 10), 7);
	assert_int_equal(number_parse_lax("+ 7", 0, 10), -EINVAL);
	assert_int_equal(number_parse_lax("-7", 0, 10), -EINVAL);
	assert_int_equal(number_parse_lax("7 ", 0, 10), -EINVAL);
	assert_int_equal(number_parse_lax("", 0, 10), -EINVAL);
}

static void test_ranges_ascend(void **state)
{
	static const char *const refused[] = {"",     "-",  "1-",    "-1",  "2-1",
					      "1-10", "10", "1-2-3", "1- 2"};
	uint64_t first, last;

	assert_true(number_parse_range("0-9", 9, &first, &last) && first == 0 && last == 9);
	assert_true(number_parse_range("7", 9, &first, &last) && first == 7 && last == 7);
	for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
		assert_false(number_parse_range(refused[i], 9, &first, &last));
}

static void test_taking_advances_only_past_a_number(void **state)
{
	const char *text = "18446744073709551615-ff", *large = "18446744073709551616";
	uint64_t n = 0;

	assert_true(number_take(&text, 10, &n) && n == UINT64_MAX);
	assert_false(number_take(&text, 16, &n));
	assert_string_equal(text++, "-ff");
	assert_false(number_take(&text, 10, &n));
	assert_true(number_take(&text, 16, &n) && n == 255 && !*text);
	errno = EPIPE;
	assert_false(number_take(&large, 10, &n));
	assert_true(errno == EPIPE && n == 255 && *large == '1');
}

static void test_numbers_of_the_kernel_are_found(void **state)
{
	const char *text = " 12\nflags:\t0102\nSigPnd:\t8000000000000100\nName:\tx";
	char *dir = test_mkdir();
	uint64_t n = 0;

	assert_int_equal(number_after(text, "", 10), 12);
	assert_int_equal(number_after(text, "flags:", 8), 0102);
	assert_int_equal(number_after(text, "\nSigPnd:", 16), 0x8000000000000100);
	assert_int_equal(number_after(text, "Name:", 10), 0);
	assert_int_equal(number_after(text, "pos:", 10), 0);
	assert_int_equal(file_read_number(AT_FDCWD, test_path(dir, "n"), 16, &n), -ENOENT);
	assert_int_equal(file_create_at(AT_FDCWD, test_path(dir, "n"), "0033\n", 5, 0600), 0);
	assert_int_equal(file_read_number(AT_FDCWD, test_path(dir, "n"), 16, &n), 0);
	assert_int_equal(n, 0x33);
	test_rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_digits_in_range_are_accepted),
		cmocka_unit_test(test_the_lax_form_allows_blanks_and_a_plus),
		cmocka_unit_test(test_ranges_ascend),
		cmocka_unit_test(test_taking_advances_only_past_a_number),
		cmocka_unit_test(test_numbers_of_the_kernel_are_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
