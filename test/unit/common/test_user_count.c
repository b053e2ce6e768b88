/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What each user may have is counted apart from that of others, and given back.
 */
#include "test/unit/harness.h"

#include "common/user_count.h"

static void test_each_user_has_his_own(void **state)
{
	struct user_count *table = NULL;

	(void)state;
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
		cmocka_unit_test(test_each_user_has_his_own),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
