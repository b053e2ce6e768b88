/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the notation of mosix-run -p, and the checks of a port that arrives in a message. */
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/net/published_port.h"
#include "policy/random.h"
#include "test/unit/harness.h"

#define EMPTY_NETWORK(name)                            \
	_cleanup_(msg_freep) Mosix__JobNetwork *name = \
		msg_unpack(&mosix__job_network__descriptor, NULL, 0)

static void test_notation(void **state)
{
	static const char *const forms[][2] = {
		{"80", "0:80 "},
		{":80", "0:80 "},
		{"8080:80", "8080:80 "},
		{"65535:65535/TCP", "65535:65535 "},
		{"53/udp", "0:53/udp "},
		{"127.0.0.1:5353:53/udp", "127.0.0.1:5353:53/udp "},
		{"localhost:1:2", "127.0.0.1:1:2 "},
		{"192.0.2.1::80", "192.0.2.1:0:80 "},
		{"[::1]:1:2", "[::1]:1:2 "},
		{"[2001:DB8::1]:443:8443", "[2001:db8::1]:443:8443 "},
		{"[::]:1:2", "[::]:1:2 "},
		{"7000-7002:80-82", "7000:80 7001:81 7002:82 "},
		{"80-81/udp", "0:80/udp 0:81/udp "},
	};

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		EMPTY_NETWORK(n);
		char text[256] = "", *end = text;
		struct err e;

		assert_int_equal(published_port_parse(n, forms[i][0], &e), 0);
		for (size_t k = 0; k < n->n_ports; k++)
			end += sprintf(end, "%s ", published_port_text(n->ports[k]).s);
		assert_string_equal(text, forms[i][1]);
	}
}

static void expect_refusal(const char *text, const char *message)
{
	EMPTY_NETWORK(n);
	struct err e = {0};

	if (published_port_parse(n, text, &e) != -EINVAL || !strstr(e.text, message))
		fail_msg("'%s' gave '%s'", text, e.text);
	assert_int_equal(n->n_ports, 0);
}

static void test_refusals(void **state)
{
	static const char *const malformed[] = {
		"",
		":",
		"80:",
		"http",
		"-1",
		"+80",
		" 80",
		"80 ",
		"65536",
		"65536:80",
		"4294967376",
		"80/sctp",
		"80/",
		"80-",
		"81-80",
		"0-5",
		"1-3:1-2",
		"1:1-2",
		"1.2.3:1:2",
		"example.org:1:2",
		"::1:1:2",
		"[:1:2",
		"[]:1:2",
		"[192.0.2.1]:1:2",
		"192.0.2.1:80",
		"1:2:3:4",
	};
	char too_long[300] = "";

	for (size_t i = 0; i < ARRAY_SIZE(malformed); i++)
		expect_refusal(malformed[i], "is not a port to publish");
	memset(too_long, '0', sizeof(too_long) - 1);
	too_long[126] = '1';
	expect_refusal(too_long, "is not a port to publish");
	expect_refusal("80:0", "from 1 to 65535");
	expect_refusal("[::ffff:192.0.2.1]:1:2", "cannot forward");
	expect_refusal("1-65535", "at most 256");
}

static void test_limit_counts_all_options(void **state)
{
	EMPTY_NETWORK(n);
	struct err e;

	assert_int_equal(published_port_parse(n, "1-255", &e), 0);
	assert_int_equal(published_port_parse(n, "300-301", &e), -EINVAL);
	assert_int_equal(published_port_parse(n, "300", &e), 0);
	assert_int_equal(published_port_parse(n, "301", &e), -EINVAL);
	assert_int_equal(n->n_ports, PUBLISHED_PORTS_MAX);
}

static void test_text_then_parse(void **state)
{
	static const size_t host_lengths[] = {0, 4, 16};
	struct random random;

	random_seed(&random, 1);
	for (int i = 0; i < 1000; i++) {
		uint64_t host[2] = {random_next(&random), random_next(&random)};
		Mosix__PublishedPort p = MOSIX__PUBLISHED_PORT__INIT, *back;
		EMPTY_NETWORK(n);
		struct err e;

		p.host = (ProtobufCBinaryData){host_lengths[i % 3], (uint8_t *)host};
		p.host_port = random_below(&random, 65536);
		p.port = 1 + random_below(&random, 65535);
		p.udp = i % 2;
		assert_int_equal(published_port_parse(n, published_port_text(&p).s, &e), 0);
		back = n->ports[0];
		assert_true(back->host_port == p.host_port && back->port == p.port);
		assert_true(back->udp == p.udp && back->host.len == p.host.len);
		assert_memory_equal(back->host.data, host, p.host.len);
	}
}

static void test_check(void **state)
{
	Mosix__PublishedPort p = MOSIX__PUBLISHED_PORT__INIT;
	uint8_t host[20] = {0x20};
	struct err e;

	p.port = 80;
	p.host.data = host;
	for (size_t len = 0; len <= sizeof(host); len++) {
		p.host.len = len;
		assert_int_equal(published_port_check(&p, &e) == 0, !len || len == 4 || len == 16);
	}
	p.host.len = 0;
	p.host_port = 65536;
	assert_int_equal(published_port_check(&p, &e), -EINVAL);
	p.host_port = 0;
	p.port = 65536;
	assert_int_equal(published_port_check(&p, &e), -EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_notation),
		cmocka_unit_test(test_refusals),
		cmocka_unit_test(test_limit_counts_all_options),
		cmocka_unit_test(test_text_then_parse),
		cmocka_unit_test(test_check),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
