/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the copy of /etc/hosts that a resident job gets. */
#include "common/cleanup.h"
#include "common/config/home_hosts.h"
#include "test/unit/harness.h"

static void check(const char *name, const char *text, const char *wanted)
{
	struct home_host home = {.name = name, .address = {htonl(0x0a000001)}};
	_cleanup_free_ char *got = home_hosts_rewrite(text, &home, 1);

	assert_string_equal(got, wanted ? wanted : text);
}

static void test_debian(void **state)
{
	check("n1", "127.0.0.1\tlocalhost\n127.0.1.1\tn1.lab.org N1 # us\r\n10.0.0.2 n2 # other",
	      "127.0.0.1\tlocalhost\n10.0.0.1 n1.lab.org N1\n10.0.0.2 n2 # other\n");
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

static void test_all_nodes(void **state)
{
	struct home_host nodes[] = {
		{"n3", {htonl(0x0a000003)}, true, false},
		{"n2", {htonl(0x0a000002)}, true, false},
		{"n1", {htonl(0x0a000001)}, true, false},
		{"n4", {htonl(0x0a000004)}, true, false},
	};
	_cleanup_free_ char *got = home_hosts_rewrite(
		"10.0.0.1\tn1 # right\n127.0.1.1 n2.lab.org\n10.9.9.9 n3.other.org n3\n", nodes, 4);

	assert_string_equal(got,
			    "10.0.0.1\tn1 # right\n10.0.0.2 n2.lab.org\n10.9.9.9 n3.other.org\n"
			    "10.0.0.3 n3\n10.0.0.2 n2\n10.0.0.4 n4\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_debian),
		cmocka_unit_test(test_beside_localhost),
		cmocka_unit_test(test_nothing_to_change),
		cmocka_unit_test(test_all_nodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
