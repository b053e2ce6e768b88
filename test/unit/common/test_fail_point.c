/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a fail point does what its file says, once. Needs write access to /run. */
#undef MOSIX_FAILPOINTS
#define MOSIX_FAILPOINTS
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/fail_point.h"
#include "test/unit/harness.h"

/* No real fail point has this name, so other tests on this host are not disturbed. */
#define POINT "test/fail-point"
#define FILE_NAME FAIL_DIR "/test.fail-point"

static void test_nothing_asked(void **state)
{
	assert_int_equal(FAIL_POINT(POINT), 0);
	test_write(FILE_NAME, "");
	assert_int_equal(FAIL_POINT(POINT), 0);
	test_write(FILE_NAME, "nonsense\n");
	assert_int_equal(FAIL_POINT(POINT), 0);
}

static void test_error(void **state)
{
	test_write(FILE_NAME, "error\n");
	assert_int_equal(FAIL_POINT(POINT), -EIO);
	assert_int_equal(FAIL_POINT(POINT), -EIO);
	assert_int_equal(FAIL_POINT("test/fail-point2"), 0);
	unlink(FILE_NAME);
	assert_int_equal(FAIL_POINT(POINT), 0);
}

static pid_t spawn_at_point(void)
{
	pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid == 0)
		_exit(FAIL_POINT(POINT) == 0 ? 3 : 4);
	return pid;
}

static void test_kill(void **state)
{
	int status;

	test_write(FILE_NAME, "kill and a comment\n");
	waitpid(spawn_at_point(), &status, 0);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	assert_int_equal(access(FILE_NAME, F_OK), -1);
	waitpid(spawn_at_point(), &status, 0);
	assert_int_equal(WEXITSTATUS(status), 3);
}

static void test_stop(void **state)
{
	int status;
	pid_t pid;

	test_write(FILE_NAME, "stop");
	pid = spawn_at_point();
	waitpid(pid, &status, WUNTRACED);
	assert_true(WIFSTOPPED(status));
	assert_int_equal(access(FILE_NAME, F_OK), -1);
	kill(pid, SIGCONT);
	waitpid(pid, &status, 0);
	assert_int_equal(WEXITSTATUS(status), 3);
}

static void test_pause(void **state)
{
	int status;
	pid_t pid;

	test_write(FILE_NAME, "pause");
	pid = spawn_at_point();
	poll(NULL, 0, 50);
	assert_int_equal(waitpid(pid, &status, WNOHANG), 0);
	unlink(FILE_NAME);
	waitpid(pid, &status, 0);
	assert_int_equal(WEXITSTATUS(status), 3);
}

static void test_number(void **state)
{
	assert_int_equal(TEST_NUMBER(POINT, 30), 30);
	test_write(FILE_NAME, "2 instead\n");
	assert_int_equal(TEST_NUMBER(POINT, 30), 2);
	test_write(FILE_NAME, "2s");
	assert_int_equal(TEST_NUMBER(POINT, 30), 30);
	test_write(FILE_NAME, "-2");
	assert_int_equal(TEST_NUMBER(POINT, 30), 30);
	test_write(FILE_NAME, "99999999999");
	assert_int_equal(TEST_NUMBER(POINT, 30), 30);
}

static int clean(void **state)
{
	unlink(FILE_NAME);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(test_nothing_asked, clean),
		cmocka_unit_test_teardown(test_error, clean),
		cmocka_unit_test_teardown(test_kill, clean),
		cmocka_unit_test_teardown(test_stop, clean),
		cmocka_unit_test_teardown(test_pause, clean),
		cmocka_unit_test_teardown(test_number, clean),
	};

	if (mkdir(FAIL_DIR, 0700) < 0 && errno != EEXIST) {
		printf("TAP version 13\n1..0 # SKIP cannot make " FAIL_DIR "\n");
		return 0;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
