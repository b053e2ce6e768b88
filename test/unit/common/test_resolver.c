/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which name server the relay asks, and the resolv.conf that a job gets. */
#include <arpa/inet.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/resolver.h"
#include "test/unit/harness.h"

static void test_find_server(void **state)
{
	static const char *const cases[][2] = {
		{"search a\n", "::ffff:127.0.0.1"},
		{"nameserver 192.0.2.1", "::ffff:192.0.2.1"},
		{"nameserver 192.0.2.1\nnameserver 192.0.2.2\n", "::ffff:192.0.2.1"},
		{"nameserver 192.0.2.1\nnameserver\t127.0.0.53\nnameserver ::1\n",
		 "::ffff:127.0.0.53"},
		{"search a\r\nnameserver  2001:db8::1\r\n", "2001:db8::1"},
		{"#nameserver 127.0.0.1\nnameserver 192.0.2.1# ours\n", "::ffff:192.0.2.1"},
		{"nameserver\nnameserver x\nnameserver ::1;\n", "::1"},
		{"nameserver "
		 "1111111111111111111111111111111111111111111111111111111111111111111111\n"
		 "nameserver ::1\n",
		 "::1"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char text[INET6_ADDRSTRLEN];
		union socket_address a;
		struct in6_addr ip;

		resolver_find_server(cases[i][0], &a);
		ip = socket_address_ip(&a);
		assert_string_equal(inet_ntop(AF_INET6, &ip, text, sizeof(text)), cases[i][1]);
		assert_int_equal(ntohs(a.in.sin_port), 53);
	}
}

static void test_scope(void **state)
{
	union socket_address a;

	resolver_find_server("nameserver 192.0.2.1\nnameserver fe80::1%7\n", &a);
	assert_int_equal(a.in6.sin6_scope_id, 7);
	resolver_find_server("nameserver fe80::1%lo\n", &a);
	assert_int_equal(a.in6.sin6_scope_id, 1);
}

static void test_rewrite(void **state)
{
	static const char *const cases[][2] = {
		{"nameserver 192.0.2.1\nsearch a", "nameserver 192.0.2.1\nsearch a"},
		{"# ours\nnameserver 127.0.0.53\noptions edns0\n",
		 "# ours\nnameserver 10.213.0.1\noptions edns0\n"},
		{"nameserver ::1\nnameserver 192.0.2.1\nnameserver fe80::1%lo\nnameserver 0.0.0.0",
		 "nameserver 10.213.0.1\nnameserver 192.0.2.1\n"},
		{"search a", "search a\nnameserver 10.213.0.1\n"},
		{"nameserver 169.254.7.7", "nameserver 10.213.0.1\n"},
		{"nameserver ::ffff:127.0.0.1", "nameserver 10.213.0.1\n"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *text = resolver_rewrite(cases[i][0], 0x0ad50001);

		assert_string_equal(text, cases[i][1]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_find_server),
		cmocka_unit_test(test_scope),
		cmocka_unit_test(test_rewrite),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
