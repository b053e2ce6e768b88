/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the choice of a job's clock offsets from the readings of two kernels with different clocks.
 */
#include "ckpt/time/job_clocks.h"
#include "test/unit/harness.h"

#define HERE 7

struct move {
	Worker__ClockTimes need, state, earlier;
	Worker__ClockTimes *readings[_CLOCKS_MOMENTS], *offsets[1];
	Worker__Clocks clocks;
	struct clock_readings arrived;
};

/* The job's clocks are 9000 ahead and 500 behind. NEED is 2 on the way, and STATE 30. */
static void move_init(struct move *m)
{
	*m = (struct move){
		.need = {.monotonic = 10000, .boottime = 1500},
		.state = {.monotonic = 10100, .boottime = 1600},
		.readings = {&m->need, &m->state},
		.offsets = {&m->earlier},
		.clocks = {.readings = m->readings, .n_readings = 2, .offsets = m->offsets},
		.arrived = {{{1002, 2002}, {1130, 2130}}},
	};
}

static void assert_offsets(const struct move *m, int64_t monotonic, int64_t boottime)
{
	struct clock_times t;

	assert_true(job_clocks_choose(&m->arrived, &m->clocks, HERE, &t));
	assert_int_equal(t.monotonic_ns, monotonic);
	assert_int_equal(t.boottime_ns, boottime);
}

static void test_fastest_frame(void **state)
{
	struct move m;

	move_init(&m);
	assert_offsets(&m, 8998, -502);
	m.arrived.at[CLOCKS_AT_NEED] = (struct clock_times){1090, 2090};
	assert_offsets(&m, 8970, -530);
	m.arrived.at[CLOCKS_AT_NEED] = (struct clock_times){0};
	assert_offsets(&m, 8970, -530);
}

static void test_return(void **state)
{
	struct move m;

	move_init(&m);
	m.clocks.n_offsets = 1;
	m.earlier = (Worker__ClockTimes){.monotonic = 9000, .boottime = -500, .kernel = HERE};
	assert_offsets(&m, 9000, -500);
	/* This kernel was suspended meanwhile: its old offset would turn the job's clock back. */
	m.earlier.monotonic = 100;
	assert_offsets(&m, 8998, -500);
	m.earlier.kernel = HERE + 1;
	assert_offsets(&m, 8998, -502);
}

static void test_invalid(void **state)
{
	struct clock_times t;
	struct move m;

	move_init(&m);
	m.need.boottime = INT64_MIN;
	assert_offsets(&m, 8970, -530);
	m.state.monotonic = INT64_MAX;
	assert_false(job_clocks_choose(&m.arrived, &m.clocks, HERE, &t));
	move_init(&m);
	m.clocks.n_readings = 1;
	assert_false(job_clocks_choose(&m.arrived, &m.clocks, HERE, &t));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_fastest_frame),
		cmocka_unit_test(test_return),
		cmocka_unit_test(test_invalid),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
