/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the warnings about lines of /etc/mosix/exports that have no effect. */
#include "common/config/exports.h"
#include "common/config/settings.h"
#include "test/unit/harness.h"

/* Asserts that @text loads, and that its warning contains @what. */
static void check_warning(const char *text, const char *what)
{
	char *dir = test_mkdir();
	struct err e, warning = {0};
	struct exports all = {0};

	test_write(test_path(dir, "exports"), text);
	assert_int_equal(exports_load(&all, test_path(dir, "exports"), &(struct map){0}, &e), 0);
	exports_warn_of_missing(&all, &warning);
	if (!strstr(warning.text, what))
		fail_msg("'%s' lacks '%s'", warning.text, what);
	exports_done(&all);
	test_rmdir(dir);
}

static void test_wildcards(void **state)
{
	check_warning("/home/*/.ssh all none\n", "/home/*/.ssh has no effect, because wildcards");
	check_warning("/usr/* all ro\n/{a,b} all ro\n", "/{a,b} has no effect, because wildcards");
	check_warning("/data? all ro\n/no/such all ro\n", "check the later lines");
}

static void test_misspelt(void **state)
{
	check_warning("/no/such/* all ro\n", "/no/such does not exist");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_wildcards),
		cmocka_unit_test(test_misspelt),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
