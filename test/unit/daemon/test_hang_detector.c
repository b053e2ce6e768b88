/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests daemon/mfs/hang_detector.h, which decides that mosix-mfs hangs if requests wait for many
 * ticks while its count of fetched requests stands still.
 */
#include "daemon/mfs/hang_detector.h"
#include "test/unit/harness.h"

#define LIMIT 30

static void start_client(struct hang_detector *h)
{
	hang_detector_reset(h);
	h->is_armed = true;
}

static void report_fetched(struct hang_detector *h, uint64_t fetched)
{
	Mosix__MfsUsage m = MOSIX__MFS_USAGE__INIT;

	m.has_fetched = true;
	m.fetched = fetched;
	hang_detector_on_usage(h, &m);
}

static void assert_works(struct hang_detector *h, unsigned int beats, bool waits)
{
	for (unsigned int i = 0; i < beats; i++)
		assert_int_equal(hang_detector_tick(h, waits), MFS_WORKS);
}

static void assert_hangs(struct hang_detector *h, enum hang_verdict how)
{
	assert_works(h, LIMIT - 1, true);
	assert_int_equal(hang_detector_tick(h, true), how);
	/* The hang is reported only once per process. */
	assert_works(h, 2 * LIMIT, true);
}

static void test_hangs(void **state)
{
	struct hang_detector h = {0};

	start_client(&h);
	report_fetched(&h, 7);
	assert_works(&h, 1, true);
	assert_hangs(&h, MFS_HANGS);
}

static void test_one_connection_hangs(void **state)
{
	struct hang_detector h = {0};

	start_client(&h);
	for (uint64_t n = 1; n <= LIMIT; n++) {
		report_fetched(&h, n);
		assert_int_equal(hang_detector_tick(&h, 1u << MOUNT_FD_SEALED),
				 n < LIMIT ? MFS_WORKS : MFS_HANGS);
	}
}

static void test_works(void **state)
{
	struct hang_detector h = {0};

	start_client(&h);
	assert_works(&h, 2 * LIMIT, false);
	/* A client that always has a backlog, or is slow, still makes progress. */
	for (uint64_t n = 1; n < 2 * LIMIT; n++) {
		report_fetched(&h, n);
		assert_works(&h, n % 2 ? 1 : LIMIT, true);
	}
	assert_works(&h, 1, false);
	assert_works(&h, LIMIT - 1, true);
	assert_works(&h, 1, false);
	assert_works(&h, LIMIT - 1, true);
}

static void test_count_unchanged(void **state)
{
	struct hang_detector h = {0};
	Mosix__MfsUsage none = MOSIX__MFS_USAGE__INIT;

	start_client(&h);
	report_fetched(&h, 7);
	assert_works(&h, LIMIT, true);
	/* A report with the same count, or with none, is no sign of progress. */
	report_fetched(&h, 7);
	hang_detector_on_usage(&h, &none);
	assert_int_equal(hang_detector_tick(&h, true), MFS_HANGS);
}

static void test_client_before_hello(void **state)
{
	struct hang_detector h = {0};

	hang_detector_reset(&h);
	assert_works(&h, 10 * LIMIT, true);
}

static void test_repeated_hangs(void **state)
{
	struct hang_detector h = {0};

	for (int i = 0; i < 2; i++) {
		start_client(&h);
		assert_works(&h, 5, false);
		assert_hangs(&h, MFS_HANGS);
		start_client(&h);
		assert_hangs(&h, MFS_HANGS);
		start_client(&h);
		report_fetched(&h, 16);
		assert_works(&h, 1, true);
		assert_hangs(&h, MFS_HANGS_AGAIN);
	}
}

static void test_hangs_with_recovery_between(void **state)
{
	struct hang_detector h = {0};

	for (int i = 0; i < 10; i++) {
		start_client(&h);
		assert_works(&h, i % 2 ? 10 : 0, false);
		assert_hangs(&h, MFS_HANGS);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_hangs),
		cmocka_unit_test(test_one_connection_hangs),
		cmocka_unit_test(test_works),
		cmocka_unit_test(test_count_unchanged),
		cmocka_unit_test(test_client_before_hello),
		cmocka_unit_test(test_repeated_hangs),
		cmocka_unit_test(test_hangs_with_recovery_between),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
