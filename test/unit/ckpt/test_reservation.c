/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that concurrent moves to one node share its free memory. */
#include "ckpt/memory/reservation.h"
#include "test/unit/harness.h"

#define GIB (UINT64_C(1) << 30)

static void moves_share_memory(void **state)
{
	char *dir = test_mkdir();
	const char *path = test_path(dir, "reserved");
	struct reservation *first, *second, *third;
	struct err e;

	assert_int_equal(reservation_new(&first, path, UINT64_MAX, 10 * GIB, &e), -ENOSPC);
	assert_int_equal(reservation_new(&first, path, 6 * GIB, 10 * GIB, &e), 0);
	assert_int_equal(reservation_new(&second, path, 5 * GIB, 10 * GIB, &e), -ENOSPC);
	assert_non_null(
		strstr(e.text, "needs 5120 MiB, but the destination has room for 4096 MiB"));

	/* Memory that has arrived is no longer free, and must not count twice. */
	reservation_shrink(first, 2 * GIB);
	assert_int_equal(reservation_new(&second, path, 4 * GIB, 8 * GIB, &e), 0);
	assert_int_equal(reservation_new(&third, path, 1, 8 * GIB, &e), -ENOSPC);

	/* The first job has grown; then its move ends and leaves a gap before the second. */
	reservation_shrink(first, 7 * GIB);
	assert_int_equal(reservation_new(&third, path, 1, 3 * GIB, &e), -ENOSPC);
	reservation_free(first);
	assert_int_equal(reservation_new(&third, path, 6 * GIB + 1, 10 * GIB, &e), -ENOSPC);
	assert_int_equal(reservation_new(&third, path, 6 * GIB, 10 * GIB, &e), 0);
	reservation_free(second);
	reservation_free(third);
	test_rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(moves_share_memory)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
