/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the kernel version checks of /mfs with the releases that fixed a bug and those just before
 * them.
 */
#include "common/array.h"
#include "mfsfuse/wire/kernel_features.h"
#include "test/unit/harness.h"

static struct kernel plain(uint32_t number)
{
	return (struct kernel){.number = number};
}

static struct kernel fixed(uint32_t number)
{
	return (struct kernel){.number = number, .has_fixes = true};
}

static void test_kernels_that_resend(void **state)
{
	static const uint32_t good[] = {KERNEL(6, 12, 96), KERNEL(6, 18, 39), KERNEL(7, 1, 4),
					KERNEL(7, 2, 0)};
	static const uint32_t bad[] = {0,
				       KERNEL(6, 8, 12),
				       KERNEL(6, 9, 0),
				       KERNEL(6, 12, 95),
				       KERNEL(6, 17, 99),
				       KERNEL(6, 18, 38),
				       KERNEL(7, 0, 50),
				       KERNEL(7, 1, 3)};

	for (size_t i = 0; i < ARRAY_SIZE(good); i++)
		assert_true(kernel_resends(plain(good[i])));
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_false(kernel_resends(plain(bad[i])));
}

static void test_kernels_that_expire_negative_entries(void **state)
{
	assert_true(kernel_expires_absence(plain(KERNEL(6, 18, 0))));
	assert_false(kernel_expires_absence(plain(KERNEL(6, 19, 0))));
	assert_true(kernel_expires_absence(plain(KERNEL(7, 1, 4))));
}

static void test_kernels_that_keep_whole_links(void **state)
{
	assert_false(kernel_keeps_whole_links(plain(0)));
	assert_false(kernel_keeps_whole_links(plain(KERNEL(6, 12, 19))));
	assert_true(kernel_keeps_whole_links(plain(KERNEL(6, 12, 20))));
	assert_false(kernel_keeps_whole_links(plain(KERNEL(6, 13, 7))));
	assert_true(kernel_keeps_whole_links(plain(KERNEL(6, 13, 8))));
}

static void test_setting_vouches_for_fixes_but_not_for_features(void **state)
{
	assert_false(kernel_resends(plain(KERNEL(6, 12, 0))));
	assert_true(kernel_resends(fixed(KERNEL(6, 12, 0))));
	assert_true(kernel_resends(fixed(KERNEL(6, 17, 0))));
	assert_true(kernel_expires_absence(fixed(KERNEL(7, 0, 0))));
	assert_true(kernel_keeps_whole_links(fixed(KERNEL(6, 8, 0))));
	assert_false(kernel_resends(fixed(KERNEL(6, 8, 0))));
}

static void test_probe_finds_fine_times(void **state)
{
	if (kernel_running().number < KERNEL(6, 13, 0))
		skip();
	for (int i = 0; i < 1000; i++)
		assert_true(kernel_has_fine_times());
}

static void test_running_kernel_number(void **state)
{
	assert_true(kernel_running().number >= KERNEL(6, 0, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_kernels_that_resend),
		cmocka_unit_test(test_kernels_that_expire_negative_entries),
		cmocka_unit_test(test_kernels_that_keep_whole_links),
		cmocka_unit_test(test_setting_vouches_for_fixes_but_not_for_features),
		cmocka_unit_test(test_probe_finds_fine_times),
		cmocka_unit_test(test_running_kernel_number),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
