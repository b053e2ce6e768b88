/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that each user's resources are counted and released separately. */
#include "common/user_count.h"
#include "test/unit/harness.h"

static void test_users_are_counted_separately(void **state)
{
	struct user_count *table = NULL;

	assert_true(user_count_add(&table, 1000, 2));
	assert_true(user_count_add(&table, 1000, 2));
	assert_false(user_count_add(&table, 1000, 2));
	assert_true(user_count_add(&table, 0, 2));
	user_count_remove(&table, 1000);
	assert_true(user_count_add(&table, 1000, 2));
	user_count_remove(&table, 1000);
	user_count_remove(&table, 1000);
	user_count_remove(&table, 0);
	assert_null(table);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_users_are_counted_separately),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
