/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which mosix-mfs hangs: beats in which requests wait, and what it says of those that it has taken.
 */
#include "test/unit/harness.h"

#include "daemon/mfs/hang_detector.h"

#define LIMIT 30

static void begin(struct hang_detector *h)
{
	hang_detector_reset(h);
	h->counts = true;
}

static void says(struct hang_detector *h, uint64_t fetched)
{
	Mosix__MfsUsage m = MOSIX__MFS_USAGE__INIT;

	m.has_fetched = true;
	m.fetched = fetched;
	hang_detector_on_usage(h, &m);
}

static void works(struct hang_detector *h, unsigned int beats, bool waits)
{
	for (unsigned int i = 0; i < beats; i++)
		assert_int_equal(hang_detector_tick(h, waits), MFS_WORKS);
}

static void hangs(struct hang_detector *h, enum hang_verdict how)
{
	works(h, LIMIT - 1, true);
	assert_int_equal(hang_detector_tick(h, true), how);
	/* Until it has ended nothing more is to be done. */
	works(h, 2 * LIMIT, true);
}

static void test_hangs(void **state)
{
	struct hang_detector h = {0};

	(void)state;
	begin(&h);
	says(&h, 7);
	works(&h, 1, true);
	hangs(&h, MFS_HANGS);
}

static void test_works(void **state)
{
	struct hang_detector h = {0};

	(void)state;
	begin(&h);
	works(&h, 2 * LIMIT, false);
	/* It is always behind, or slow. */
	for (uint64_t n = 1; n < 2 * LIMIT; n++) {
		says(&h, n);
		works(&h, n % 2 ? 1 : LIMIT, true);
	}
	works(&h, 1, false);
	works(&h, LIMIT - 1, true);
	works(&h, 1, false);
	works(&h, LIMIT - 1, true);
}

static void test_same_number(void **state)
{
	struct hang_detector h = {0};
	Mosix__MfsUsage none = MOSIX__MFS_USAGE__INIT;

	(void)state;
	begin(&h);
	says(&h, 7);
	works(&h, LIMIT, true);
	/* What it says of jobs is no sign of that life. */
	says(&h, 7);
	hang_detector_on_usage(&h, &none);
	assert_int_equal(hang_detector_tick(&h, true), MFS_HANGS);
}

static void test_older(void **state)
{
	struct hang_detector h = {0};

	(void)state;
	hang_detector_reset(&h);
	works(&h, 10 * LIMIT, true);
}

static void test_again(void **state)
{
	struct hang_detector h = {0};

	(void)state;
	for (int i = 0; i < 2; i++) {
		begin(&h);
		works(&h, 5, false);
		hangs(&h, MFS_HANGS);
		begin(&h);
		hangs(&h, MFS_HANGS);
		begin(&h);
		says(&h, 16);
		works(&h, 1, true);
		hangs(&h, MFS_HANGS_AGAIN);
	}
}

static void test_not_again(void **state)
{
	struct hang_detector h = {0};

	(void)state;
	for (int i = 0; i < 10; i++) {
		begin(&h);
		works(&h, i % 2 ? 10 : 0, false);
		hangs(&h, MFS_HANGS);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_hangs),       cmocka_unit_test(test_works),
		cmocka_unit_test(test_same_number), cmocka_unit_test(test_older),
		cmocka_unit_test(test_again),       cmocka_unit_test(test_not_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
