/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the copy of /etc/hosts that a resident job gets. */
#include "common/cleanup.h"
#include "common/config/home_hosts.h"
#include "test/unit/harness.h"

static void check(const char *name, const char *text, const char *wanted)
{
	_cleanup_free_ char *got = home_hosts_rewrite(text, name, "10.0.0.1");

	if (wanted)
		assert_string_equal(got, wanted);
	else
		assert_null(got);
}

static void test_debian(void **state)
{
	check("n1", "127.0.0.1\tlocalhost\n127.0.1.1\tn1.lab.org N1 # us\r\n10.0.0.2 n2 # other",
	      "127.0.0.1 localhost\n10.0.0.1 n1.lab.org N1\n10.0.0.2 n2 # other\n");
}

static void test_beside_localhost(void **state)
{
	check("n1.lab.org", "127.0.0.1 localhost n1 db\n::1 n1\n",
	      "127.0.0.1 localhost\n10.0.0.1 n1\n127.0.0.1 db\n10.0.0.1 n1\n");
}

static void test_nothing_to_change(void **state)
{
	check("n1", "127.0.1.1 n10\n10.0.0.1 n1\n#127.0.1.1 n1\n127.0.0.2\n\n", NULL);
	check("localhost", "127.0.0.1 localhost\n", NULL);
	check("n1", "", NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_debian),
		cmocka_unit_test(test_beside_localhost),
		cmocka_unit_test(test_nothing_to_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
