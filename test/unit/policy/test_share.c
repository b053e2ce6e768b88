/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the weights by which a service's connections are spread over its servers. */
#include "policy/balance/share.h"
#include "test/unit/policy/policy_world.h"

static void test_weights(void **state)
{
	struct node_facts n = world_node(1);

	assert_int_equal(share_weight(&n, 1, 0), SHARE_STANDARD);
	assert_int_equal(share_weight(&n, 2, 0), SHARE_STANDARD / 2);
	n.runnable = 3000;
	assert_int_equal(share_weight(&n, 1, 0), SHARE_STANDARD / 4);
	n.cpus = 64000; /* one server cannot use the spare CPUs */
	assert_int_equal(share_weight(&n, 1, 0), SHARE_STANDARD);
	n.speed = 2 * SPEED_STANDARD;
	assert_int_equal(share_weight(&n, 1, 0), 2 * SHARE_STANDARD);
}

static void test_own_load_does_not_count(void **state)
{
	struct node_facts n = world_node(1);

	n.runnable = 1800;
	assert_int_equal(share_weight(&n, 1, 800), SHARE_STANDARD / 2);
	/* The two samples have different ages, so the part can exceed the whole. */
	assert_int_equal(share_weight(&n, 1, 5000), SHARE_STANDARD);
}

static void test_range_and_order(void **state)
{
	struct random random;

	random_seed(&random, 1);
	for (int i = 0; i < 10000; i++) {
		const uint32_t servers = random_below(&random, 9);
		struct node_facts n = world_node(1);
		uint32_t weight;

		n.cpus = 1000 * random_below(&random, 9);
		n.speed = SPEED_STANDARD * random_below(&random, 200) / 10;
		n.runnable = random_below(&random, 1u << random_below(&random, 24));
		weight = share_weight(&n, servers, 0);
		assert_in_range(weight, 1, SHARE_MAX);
		assert_true(share_weight(&n, servers + 1, 0) <= weight);
		n.runnable += 500;
		assert_true(share_weight(&n, servers, 0) <= weight);
	}
}

static void test_has_changed(void **state)
{
	for (uint32_t now = 0; now <= SHARE_MAX; now++) {
		assert_int_equal(share_has_changed(100, now), now < 80 || now > 125);
		assert_int_equal(share_has_changed(now, 100), share_has_changed(100, now));
		assert_int_equal(share_has_changed(0, now), now != 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_weights),
		cmocka_unit_test(test_own_load_does_not_count),
		cmocka_unit_test(test_range_and_order),
		cmocka_unit_test(test_has_changed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
