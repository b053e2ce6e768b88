/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a sequence (daemon/home/job_numbers.h) never repeats a number, even after a crash. */
#include "daemon/home/job_numbers.h"
#include "test/unit/harness.h"

static char *dir;
static const char *path;

static int setup(void **state)
{
	dir = test_mkdir();
	path = test_path(dir, "seq");
	return 0;
}

static int teardown(void **state)
{
	test_rmdir(dir);
	return 0;
}

static void test_counts(void **state)
{
	struct job_numbers s;
	uint64_t n, before = 0;

	assert_int_equal(job_numbers_open(&s, path, NULL), 0);
	for (int i = 0; i < 500; i++) {
		assert_int_equal(job_numbers_next(&s, &n), 0);
		assert_int_equal(n, before + 1);
		before = n;
	}
	job_numbers_close(&s);
}

static void test_crashes(void **state)
{
	struct job_numbers s;
	uint64_t n, before = 0;

	/* Reopening without a close simulates a crash. */
	for (int i = 0; i < 20; i++) {
		assert_int_equal(job_numbers_open(&s, path, NULL), 0);
		for (int k = 0; k <= i * 7; k++) {
			assert_int_equal(job_numbers_next(&s, &n), 0);
			assert_true(n > before);
			before = n;
		}
		(void)disk_task_wait(&s.writer);
	}
}

static void test_close(void **state)
{
	struct job_numbers s;
	uint64_t n;

	for (uint64_t i = 1; i < 200; i++) {
		assert_int_equal(job_numbers_open(&s, path, NULL), 0);
		assert_int_equal(job_numbers_next(&s, &n), 0);
		assert_int_equal(n, i);
		job_numbers_close(&s);
	}
}

static void test_cannot_write(void **state)
{
	struct job_numbers s;
	uint64_t n = 77;

	assert_int_equal(job_numbers_open(&s, "/nonexistent/seq", NULL), 0);
	assert_int_equal(job_numbers_next(&s, &n), -ENOENT);
	assert_int_equal(n, 77);
}

static void test_damaged(void **state)
{
	struct err e;
	struct job_numbers s;

	for (size_t i = 0; i < 3; i++) {
		static const char *const texts[] = {"", "many\n", "0\n"};

		test_write(path, texts[i]);
		assert_int_equal(job_numbers_open(&s, path, &e), -EINVAL);
		assert_non_null(strstr(e.text, path));
	}
}

static void test_burst(void **state)
{
	unsigned int writes = 0;
	struct job_numbers s;
	uint64_t n;

	assert_int_equal(job_numbers_open(&s, path, NULL), 0);
	for (int i = 0; i < 100000; i++) {
		const uint64_t before = s.wanted;

		assert_int_equal(job_numbers_next(&s, &n), 0);
		writes += s.wanted != before;
	}
	(void)disk_task_wait(&s.writer);
	assert_in_range(writes, 1, 30);
	assert_int_equal(job_numbers_open(&s, path, NULL), 0);
	assert_in_range(s.next, n + 1, n + 16384);
	job_numbers_close(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_counts, setup, teardown),
		cmocka_unit_test_setup_teardown(test_crashes, setup, teardown),
		cmocka_unit_test_setup_teardown(test_close, setup, teardown),
		cmocka_unit_test(test_cannot_write),
		cmocka_unit_test_setup_teardown(test_damaged, setup, teardown),
		cmocka_unit_test_setup_teardown(test_burst, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
