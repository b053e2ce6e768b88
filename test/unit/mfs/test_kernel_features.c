/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the kernel version checks of /mfs with the releases that fixed a bug and those just before
 * them.
 */
#include "common/array.h"
#include "mfsfuse/wire/kernel_features.h"
#include "test/unit/harness.h"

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
		assert_true(kernel_resends(good[i]));
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_false(kernel_resends(bad[i]));
}

static void test_kernels_that_expire_negative_entries(void **state)
{
	assert_true(kernel_expires_absence(KERNEL(6, 18, 0)));
	assert_false(kernel_expires_absence(KERNEL(6, 19, 0)));
	assert_true(kernel_expires_absence(KERNEL(7, 1, 4)));
}

static void test_running_kernel_number(void **state)
{
	assert_true(kernel_number() >= KERNEL(6, 0, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_kernels_that_resend),
		cmocka_unit_test(test_kernels_that_expire_negative_entries),
		cmocka_unit_test(test_running_kernel_number),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
