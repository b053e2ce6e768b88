/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the notices of a detached job stay few, short and safe. */
#include "daemon/home/ended/notices.h"
#include "test/unit/harness.h"

static void free_texts(char **texts, size_t count)
{
	while (count)
		free(texts[--count]);
	free(texts);
}

static void test_first_and_latest_stay(void **state)
{
	char **texts = NULL, text[16];
	size_t count = 0;

	for (int i = 0; i < 100; i++) {
		snprintf(text, sizeof(text), "%d", i);
		assert_true(notices_append(&texts, &count, text));
		assert_false(notices_append(&texts, &count, text));
	}
	assert_int_equal(count, 16);
	assert_string_equal(texts[0], "0");
	assert_string_equal(texts[7], "7");
	assert_string_equal(texts[8], "92");
	assert_string_equal(texts[15], "99");
	free_texts(texts, count);
}

static void test_hostile_text(void **state)
{
	char **texts = NULL, text[4 * ERR_MAX] = "";
	size_t count = 0;

	memset(text, '\033', sizeof(text) - 1);
	assert_true(notices_append(&texts, &count, text));
	assert_int_equal(strlen(texts[0]), ERR_MAX - 1);
	assert_int_equal(strspn(texts[0], "?"), ERR_MAX - 1);
	free_texts(texts, count);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_first_and_latest_stay),
		cmocka_unit_test(test_hostile_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
