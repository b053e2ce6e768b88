/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the proposal of PIDs for a job against the real /proc, and counts what it reads there. */
#include <dirent.h>
#include <sys/wait.h>

#include "test/unit/harness.h"

static size_t listed_bytes;

static ssize_t counted_getdents(int fd, void *buffer, size_t size)
{
	const ssize_t n = getdents64(fd, buffer, size);

	listed_bytes += n > 0 ? (size_t)n : 0;
	return n;
}

#define getdents64 counted_getdents
#include "job/container/pid_range.c" /* NOLINT(bugprone-suspicious-include) */

static void test_counts_few_processes(void **state)
{
	_cleanup_fd_ int proc = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	pid_t zombies[4 * TAKEN_MAX];

	for (size_t i = 0; i < 4 * TAKEN_MAX; i++) {
		zombies[i] = fork();
		assert_true(zombies[i] >= 0);
		if (!zombies[i])
			_exit(0);
	}
	assert_int_equal(count_taken(proc, 1, INT32_MAX, TAKEN_MAX), TAKEN_MAX);
	assert_in_range(listed_bytes, 1, 32 * TAKEN_MAX);
	for (size_t i = 0; i < 4 * TAKEN_MAX; i++) {
		listed_bytes = 0;
		assert_int_equal(count_taken(proc, (uint32_t)zombies[i], 1, TAKEN_MAX), 1);
		assert_in_range(listed_bytes, 1, 2 * 32);
		assert_int_equal(pid_range_last_process(proc, 1, (uint32_t)zombies[i]), zombies[i]);
		assert_int_equal(waitpid(zombies[i], NULL, 0), zombies[i]);
		assert_int_equal(count_taken(proc, (uint32_t)zombies[i], 1, TAKEN_MAX), 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_counts_few_processes)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
