/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a log line holds only text, whatever its arguments are. */
#include <sys/mman.h>

#include "common/log.h"
#include "test/unit/harness.h"

static void test_controls(void **state)
{
	const int saved = dup(STDERR_FILENO), log = memfd_create("log", 0);
	char line[64] = "";

	assert_int_equal(dup2(log, STDERR_FILENO), STDERR_FILENO);
	log_warn("%s", "C0 \n\x1b, C1 \xc2\x9b, byte \x9b, text \xc3\x9b");
	assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
	assert_true(pread(log, line, sizeof(line) - 1, 0) > 0);
	assert_string_equal(line, "<4>C0 ??, C1 ??, byte ?, text \xc3\x9b\n");
	close(log);
	close(saved);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_controls)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
