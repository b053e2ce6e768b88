/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the order in which the members of families are listed. */
#include "cli/ctl/rows/job_tree.h"
#include "test/unit/harness.h"

/* Each letter of @jobs is a job. @parents has its root at the same place, or '-'. */
static void assert_order(const char *jobs, const char *parents, const char *wanted)
{
	Mosix__JobRow rows[8], *list[8] = {0};
	const size_t count = strlen(jobs);
	char order[9] = "";

	for (size_t i = 0; i < count; i++) {
		list[i] = &rows[i];
		mosix__job_row__init(list[i]);
		rows[i].job = (uint8_t)jobs[i];
		rows[i].parent = parents[i] == '-' ? 0 : (uint8_t)parents[i];
	}
	job_tree_arrange(list, count);
	for (size_t i = 0; i < count; i++)
		order[i] = (char)list[i]->job;
	assert_string_equal(order, wanted);
}

static void test_without_families(void **state)
{
	assert_order("", "", "");
	assert_order("CAB", "---", "CAB");
}

static void test_children_follow_their_root(void **state)
{
	assert_order("ABCzyx", "---ABA", "AzxByC");
	assert_order("xByA", "A-A-", "AxyB");
}

static void test_no_row_is_lost(void **state)
{
	assert_order("xAy", "Q-Q", "xyA");
	assert_order("xyz", "yxz", "xyz");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_without_families),
		cmocka_unit_test(test_children_follow_their_root),
		cmocka_unit_test(test_no_row_is_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
