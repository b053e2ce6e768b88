/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that arrays grow and keep their elements. */
#include "common/array.h"
#include "test/unit/harness.h"

struct pair {
	unsigned int a, b;
};

static void test_appended_elements_survive_growth(void **state)
{
	struct pair *counted = NULL, *uncounted = NULL;
	size_t capacity = 0, count = 0;
	unsigned int n = 0;

	for (unsigned int i = 0; i < 100; i++)
		if (ARRAY_APPEND(counted, capacity, count, (struct pair){i, count}) < 0 ||
		    ARRAY_APPEND(uncounted, ARRAY_NO_CAPACITY, n, counted[i]) < 0)
			abort();
	assert_int_equal(count, 100);
	assert_int_equal(n, 100);
	assert_int_equal(capacity, 128);
	for (unsigned int i = 0; i < 100; i++)
		assert_true(uncounted[i].a == i && uncounted[i].b == i);
	assert_memory_equal(counted, uncounted, count * sizeof(*counted));
	free(counted);
	free(uncounted);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_appended_elements_survive_growth),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
