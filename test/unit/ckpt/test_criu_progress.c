/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when criu's CPU use counts as progress, with a simulated clock. */
#include "ckpt/criu/criu_progress.h"
#include "test/unit/harness.h"

#define SECOND 1000000 /* of CPU time, in microseconds */

static void test_busy_criu_makes_progress(void **state)
{
	struct criu_progress p = {0};

	/* The first sample has no predecessor to compare with. */
	assert_false(criu_progress_sample(&p, 100000, 700));
	assert_false(criu_progress_sample(&p, 104000, 4 * SECOND));
	assert_true(criu_progress_sample(&p, 105000, 5 * SECOND));
	assert_false(criu_progress_sample(&p, 106000, 6 * SECOND));
	assert_true(criu_progress_sample(&p, 110000, 5 * SECOND + 60000));
}

static void test_idle_criu_makes_none(void **state)
{
	struct criu_progress p = {0};

	for (int i = 1; i < 100; i++)
		assert_false(criu_progress_sample(&p, i * 5000, SECOND + (uint64_t)i * 1000));
}

static void test_progress_is_limited(void **state)
{
	struct criu_progress p = {0};
	unsigned int beats = 0;

	for (int i = 1; i < 1000; i++)
		beats += criu_progress_sample(&p, i * 5000, (uint64_t)i * SECOND);
	assert_int_equal(beats, 120);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_busy_criu_makes_progress),
		cmocka_unit_test(test_idle_criu_makes_none),
		cmocka_unit_test(test_progress_is_limited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
