/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests pools, and the two forms of a job's address. */
#include "common/array.h"
#include "common/net/flow.h"
#include "common/net/job_address.h"
#include "policy/random.h"
#include "test/unit/harness.h"

static void test_addresses(void **state)
{
	static const char *const foreign[] = {"::ad5:2", "2001:db8::ad5:2",
					      "fd6d:6f73:6978::1:ad5:2"};
	const struct in6_addr v6 = job_address_ipv6(0x0ad50002);
	const struct in6_addr v4 = address_mapped("\x0a\xd5\x00\x02");
	struct in6_addr a;

	assert_string_equal(job_address_text(0x0ad50002, AF_INET).s, "10.213.0.2");
	assert_string_equal(job_address_text(0x0ad50002, AF_INET6).s, "fd6d:6f73:6978::ad5:2");
	assert_int_equal(job_address_of(&v6), 0x0ad50002);
	assert_int_equal(job_address_of(&v4), 0x0ad50002);
	for (size_t i = 0; i < ARRAY_SIZE(foreign); i++) {
		assert_int_equal(inet_pton(AF_INET6, foreign[i], &a), 1);
		assert_int_equal(job_address_of(&a), 0);
	}
}

static void test_text_then_parse(void **state)
{
	struct random random;

	random_seed(&random, 1);
	for (int i = 0; i < 1000; i++) {
		const uint32_t address = 10u << 24 | random_below(&random, 1u << 24);
		const uint32_t prefix =
			POOL_PREFIX_MIN + i % (POOL_PREFIX_MAX - POOL_PREFIX_MIN + 1);
		const struct pool p = pool_of(address, prefix);
		const uint32_t last = p.base + pool_size(p) - 1;
		struct pool back;
		char text[64];

		assert_in_range(address, p.base, last);
		snprintf(text, sizeof(text), "%s/%u", job_address_text(p.base, AF_INET).s, prefix);
		assert_true(pool_parse(text, &back));
		assert_memory_equal(&back, &p, sizeof(p));
		assert_int_equal(pool_gateway(p), p.base + 1);
		for (uint32_t k = 0; k < 4; k++) {
			assert_int_equal(pool_has_job(p, p.base - 1 + k), k == 3);
			assert_int_equal(pool_has_job(p, last + 2 - k), k == 3);
		}
	}
}

static void test_bad_pools(void **state)
{
	static const char *const bad[] = {
		"",
		"/",
		"/16",
		"10.0.0.0",
		"10.0.0.0/",
		"10.0.0.0/7",
		"10.0.0.0/30",
		"10.0.0.0/16x",
		"10.0.0.0/-16",
		"10.0.0.0/4294967312",
		"10.0.0.1/16",
		"10.0.0/16",
		"10.0.0.0.0.0.0.0.0.0/16",
		"fd00::/16",
		"0.0.0.0/8",
		"127.1.0.0/16",
		"224.0.0.0/8",
		"255.255.0.0/16",
	};
	struct pool p = {1, 2};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		if (pool_parse(bad[i], &p))
			fail_msg("'%s' was accepted", bad[i]);
	assert_true(p.base == 1 && p.prefix == 2);
	assert_false(pool_has_job(pool_of(0x0ad50002, 0), 0x0ad50002));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_addresses),
		cmocka_unit_test(test_text_then_parse),
		cmocka_unit_test(test_bad_pools),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
