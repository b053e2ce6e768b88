/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which CPUs mosixctl nproc counts. */
#include "cli/base/capacity.h"
#include "policy/balance/facts.h"
#include "test/unit/harness.h"

static void test_cpus(void **state)
{
	Mosix__NodeInfo info = MOSIX__NODE_INFO__INIT;
	Mosix__NodeRow row = MOSIX__NODE_ROW__INIT;
	Mosix__Load load = MOSIX__LOAD__INIT;

	row.info = &info;
	info.cpus = 8;
	assert_int_equal(capacity_cpus(&row), 0);
	row.up = true;
	assert_int_equal(capacity_cpus(&row), 8);
	row.load = &load;
	load.cpus = 250;
	assert_int_equal(capacity_cpus(&row), 1);
	load.cpus = 4000;
	load.flags = NODE_NO_GUESTS;
	assert_int_equal(capacity_cpus(&row), 0);
	row.self = true;
	assert_int_equal(capacity_cpus(&row), 4);
	load.flags = NODE_DRAINING;
	assert_int_equal(capacity_cpus(&row), 0);
}

static void test_tasks(void **state)
{
	assert_int_equal(capacity_tasks(0), 2);
	assert_int_equal(capacity_tasks(8), 16);
	assert_int_equal(capacity_tasks(UINT64_MAX), CAPACITY_TASKS_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_cpus),
		cmocka_unit_test(test_tasks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
