/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which jobs talk too much to stay away from home. */
#include "policy/family/talk.h"
#include "test/unit/harness.h"

#define NEVER 1000

/* Returns after how many seconds like @second the job should come home. */
static int seconds_away(struct talk_period second, uint64_t cpu_ms)
{
	unsigned int score = 0;
	int count = 1;

	second.ms = 1000;
	while (count < NEVER && !talk_is_too_much(&score, &second, cpu_ms))
		count++;
	return count;
}

static void test_exchanges(void **state)
{
	assert_int_equal(seconds_away((struct talk_period){.turns = 3000}, 100), 2);
	assert_int_equal(seconds_away((struct talk_period){.held_calls = 50000}, 300), 2);
	assert_int_equal(seconds_away((struct talk_period){.turns = 200}, 900), NEVER);
}

static void test_heartbeat_of_idle_worker(void **state)
{
	assert_int_equal(seconds_away((struct talk_period){.turns = 10, .bytes = 9000}, 0), NEVER);
}

static void test_long_transfer(void **state)
{
	assert_in_range(seconds_away((struct talk_period){.bytes = 100 << 20}, 50), 10, 30);
}

static void test_bursts_are_forgiven(void **state)
{
	unsigned int score = 0;

	for (int i = 0; i < NEVER; i++)
		assert_false(talk_is_too_much(
			&score, &(struct talk_period){.ms = 1000, .turns = i % 2 ? 3000 : 1}, 500));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_exchanges),
		cmocka_unit_test(test_heartbeat_of_idle_worker),
		cmocka_unit_test(test_long_transfer),
		cmocka_unit_test(test_bursts_are_forgiven),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
