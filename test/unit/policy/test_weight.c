/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the weight with which jobs compete against the other programs of their node. */
#include "policy/balance/weight.h"
#include "test/unit/harness.h"

static uint32_t weight_alone(int32_t nice)
{
	struct weight_mean m = {0};

	weight_add(&m, 1000000, nice);
	return weight_of(&m);
}

static void test_weight_follows_nice(void **state)
{
	assert_int_equal(weight_of(&(struct weight_mean){0}), WEIGHT_FULL);
	assert_int_equal(weight_alone(INT32_MIN), WEIGHT_FULL);
	assert_int_equal(weight_alone(0), WEIGHT_FULL);
	assert_int_equal(weight_alone(10), 11);
	assert_int_equal(weight_alone(19), 1);
	assert_int_equal(weight_alone(INT32_MAX), 1);
}

/* One CPU. The owner and a niced job are always busy, and an ordinary job wants @wanted µs a
 * second. */
static uint64_t share_of_niced(uint64_t wanted, uint64_t *ret_ordinary)
{
	uint32_t weight = 1;
	uint64_t niced = 0;

	for (int second = 0; second < 10; second++) {
		const uint64_t all = 1000000ul * weight / (weight + WEIGHT_FULL);
		struct weight_mean m = {0};

		*ret_ordinary = wanted < all * 63 / 64 ? wanted : all * 63 / 64;
		niced = all - *ret_ordinary;
		weight_add(&m, *ret_ordinary, 0);
		weight_add(&m, niced, 19);
		weight = weight_of(&m);
	}
	return niced;
}

static void test_ordinary_job_gets_its_share(void **state)
{
	uint64_t ordinary;

	assert_in_range(share_of_niced(1000000, &ordinary), 1, 10000);
	assert_in_range(ordinary, 480000, 500000);
}

static void test_light_job_hardly_helps_niced_one(void **state)
{
	uint64_t ordinary;

	assert_in_range(share_of_niced(1000, &ordinary), 1, 50000);
	assert_int_equal(ordinary, 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_weight_follows_nice),
		cmocka_unit_test(test_ordinary_job_gets_its_share),
		cmocka_unit_test(test_light_job_hardly_helps_niced_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
