/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the words for the end of a process. */
#include <limits.h>
#include <signal.h>
#include <sys/wait.h>

#include "common/system/wait_status.h"
#include "test/unit/harness.h"

static void expect(int status, const char *text)
{
	const struct wait_status_text got = wait_status_text(status);

	assert_string_equal(got.s, text);
}

static void test_exit(void **state)
{
	expect(W_EXITCODE(0, 0), "exited with status 0");
	expect(W_EXITCODE(3, 0), "exited with status 3");
	expect(W_EXITCODE(255, 0), "exited with status 255");
}

static void test_signal(void **state)
{
	expect(SIGKILL, "was killed by SIGKILL");
	expect(SIGSEGV | WCOREFLAG, "was killed by SIGSEGV and dumped core");
	expect(40, "was killed by signal 40");
}

/* A peer may send any number as a job's status. */
static void test_no_status(void **state)
{
	expect(W_STOPCODE(SIGSTOP), "has ended");
	expect(0xffff, "has ended");
	expect(0x10000, "has ended");
	expect(-ECHILD, "has ended");
	expect(INT_MIN, "has ended");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_exit),
		cmocka_unit_test(test_signal),
		cmocka_unit_test(test_no_status),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
