/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the indexes of an array are read and counted. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/task_list.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "policy/random.h"
#include "test/unit/harness.h"

static struct task_list list;

/* Parses @text, and returns its ranges in full. */
static char *rewrite(const char *text)
{
	char *written = NULL;
	size_t size;
	FILE *f = open_memstream(&written, &size);

	assert_int_equal(task_list_parse(&list, text, NULL), 0);
	for (size_t i = 0; i < list.message.n_ranges; i += 3)
		fprintf(f, "%s%u-%u:%u", i ? "," : "", list.numbers[i], list.numbers[i + 1],
			list.numbers[i + 2]);
	if (list.message.limit)
		fprintf(f, "%%%u", list.message.limit);
	assert_int_equal(fclose(f), 0);
	return written;
}

static void test_texts(void **state)
{
	static const char *const good[][2] = {
		{"7", "7-7:1"},         {"1-1000%20", "1-1000:1%20"},
		{"0-95:10", "0-90:10"}, {"9, 1-3,2", "1-3:1,9-9:1"},
		{"1,5", "1-5:4"},       {"4000000", "4000000-4000000:1"},
	};
	static const char *const bad[] = {"",   "%2",    "1%",      "1%0",      "3-1",  "1-",
					  "-1", "1-5:0", "4000001", "0-200000", "1-2x", "1,,2"};

	for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
		_cleanup_free_ char *text = rewrite(good[i][0]);

		assert_string_equal(text, good[i][1]);
	}
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_true(task_list_parse(&list, bad[i], NULL) < 0);
}

static void test_drawn_indexes_come_back(void **state)
{
	struct random random;

	random_seed(&random, 1);
	for (int round = 0; round < 50; round++) {
		uint32_t count = 0, indexes[100];
		char text[512] = "";

		for (uint32_t i = 0; i < ARRAY_SIZE(indexes); i++) {
			if (i != 50 && random_below(&random, 3))
				continue;
			snprintf(text + strlen(text), 8, "%s%u", count ? "," : "", i);
			indexes[count++] = i;
		}
		_cleanup_free_ char *first = rewrite(text), *second = rewrite(first);
		const struct task_ranges r = task_list_ranges(&list.message);

		assert_string_equal(first, second);
		assert_int_equal(task_ranges_count(r), count);
		for (uint32_t i = 0; i < count; i++) {
			assert_int_equal(task_ranges_index(r, i), indexes[i]);
			assert_int_equal(task_ranges_position(r, indexes[i]), i);
		}
		assert_int_equal(task_ranges_position(r, 100), -1);
	}
}

static void test_hostile_ranges(void **state)
{
	static const uint32_t ranges[][6] = {
		{1, 2, 0, 3, 3, 1},
		{1, 5, 1, 5, 6, 1},
		{2, 1, 1, 3, 3, 1},
		{0, 0, 1, 1, UINT32_MAX, 1},
	};

	for (size_t i = 0; i < ARRAY_SIZE(ranges); i++)
		assert_int_equal(task_ranges_count((struct task_ranges){ranges[i], 6}), 0);
	assert_int_equal(task_ranges_count((struct task_ranges){ranges[1], 4}), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_texts),
		cmocka_unit_test(test_drawn_indexes_come_back),
		cmocka_unit_test(test_hostile_ranges),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
