/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests how jobs take turns in memory, on a simulated node with 1 GiB and plenty of swap. Jobs that
 * run and do not fit together all thrash, and make no progress.
 */
#include <sys/param.h>

#include "policy/memory/swapping.h"
#include "policy/random.h"
#include "test/unit/harness.h"

enum { TOTAL = 1024, ROOM = 900, SWAP = 8192, JOBS_MAX = 12, STEP_MS = 100, DISK_MIB = 20 };

struct model {
	struct tenant t;
	int64_t work_ms;    /* that is left */
	uint32_t grows_mib; /* that it has yet to take, one in each step */
	bool sleeps;
	unsigned int waits;
};

static struct {
	struct shortage shortage;
	struct swapping policy;
	struct swap_view swap;
	struct model jobs[JOBS_MAX];
	size_t count;
	int64_t now_ms;
	uint64_t ceiling_mib;
} node;

static int reset(void **state)
{
	node = (typeof(node)){.now_ms = 1000000};
	return 0;
}

static struct model *add(uint32_t size_mib, int64_t work_s)
{
	node.jobs[node.count] = (struct model){.t = {.size_mib = size_mib,
						     .base_mib = size_mib,
						     .can_park = true,
						     .busy_ms = node.now_ms},
					       .work_ms = work_s * 1000};
	return &node.jobs[node.count++];
}

static bool runs(const struct model *m)
{
	return m->work_ms > 0 && !m->sleeps && !m->t.awaits_turn && !m->t.is_held;
}

static void run_jobs(void)
{
	const uint32_t room = node.ceiling_mib ? (uint32_t)MIN(node.ceiling_mib, ROOM) : ROOM;
	uint32_t wanted = 0, left = room;

	for (struct model *m = node.jobs; m < node.jobs + node.count; m++) {
		const uint32_t growth = runs(m) && m->grows_mib;

		m->t.size_mib += growth;
		m->grows_mib -= growth;
		wanted += runs(m) ? m->t.size_mib : 0;
	}
	node.swap.stalled = wanted > room ? 900 : 1;
	node.swap.swapped_in_kib += wanted > room ? DISK_MIB << 10 : 0;
	left -= MIN(wanted, room);
	for (struct model *m = node.jobs; m < node.jobs + node.count; m++) {
		uint32_t resident = m->work_ms > 0 ? MIN(m->t.size_mib, left) : 0;

		m->t.is_busy = runs(m);
		if (runs(m))
			resident = m->t.size_mib * MIN(wanted, room) / wanted;
		else
			left -= resident;
		m->t.swapped_mib = m->t.size_mib - resident;
		m->work_ms -= runs(m) && wanted <= room ? STEP_MS : 0;
	}
	node.swap.ram_mib = left + ROOM - room;
}

static void step(void)
{
	struct tenant *tenants[JOBS_MAX];
	struct shortage_view v = {.now_ms = node.now_ms, .total_mib = TOTAL, .tenants = tenants};
	bool waited[JOBS_MAX] = {false};

	run_jobs();
	v.free_mib = node.swap.ram_mib + SWAP;
	for (size_t i = 0; i < node.count; i++) {
		waited[i] = node.jobs[i].t.awaits_turn;
		if (node.jobs[i].work_ms > 0)
			tenants[v.count++] = &node.jobs[i].t;
	}
	swapping_decide(&node.policy, &v, &node.swap);
	shortage_decide(&node.shortage, &v);
	node.ceiling_mib = swapping_ceiling_mib(&node.policy, &v, &node.swap);
	for (size_t i = 0; i < node.count; i++) {
		assert_int_equal(node.jobs[i].t.action, TENANT_KEEP);
		node.jobs[i].waits += node.jobs[i].t.awaits_turn && !waited[i];
	}
	node.now_ms += STEP_MS;
}

static void pass(int64_t seconds)
{
	for (const int64_t end = node.now_ms + seconds * 1000; node.now_ms < end;)
		step();
}

static void test_jobs_that_fit_are_left_alone(void **state)
{
	const struct model *a = add(400, 60), *b = add(450, 60);

	add(600, 1000)->sleeps = true;
	pass(61);
	assert_true(a->work_ms <= 0 && b->work_ms <= 0);
	assert_int_equal(a->waits + b->waits, 0);
	assert_int_equal(node.ceiling_mib, 0);
}

static void test_twice_the_memory_takes_turns(void **state)
{
	for (int i = 0; i < 6; i++)
		add(350, 100);
	pass(3);
	assert_in_range(node.ceiling_mib, 700, ROOM);
	pass(305);
	for (size_t i = 0; i < node.count; i++) {
		assert_true(node.jobs[i].work_ms <= 0);
		assert_in_range(node.jobs[i].waits, 0, 1);
	}
}

static void test_growing_jobs_wait_while_small(void **state)
{
	uint32_t waiting_mib = 0;

	for (int i = 0; i < 6; i++)
		add(20, 200)->grows_mib = 580;
	pass(150);
	for (size_t i = 0; i < node.count; i++) {
		waiting_mib += node.jobs[i].t.awaits_turn ? node.jobs[i].t.size_mib : 0;
		assert_in_range(node.jobs[i].waits, 0, 1);
	}
	assert_in_range(waiting_mib, 500, 1000);
	pass(1300);
	for (size_t i = 0; i < node.count; i++)
		assert_true(node.jobs[i].work_ms <= 0);
}

static void test_grown_jobs_run_together(void **state)
{
	for (int i = 0; i < 8; i++)
		add(20, 300)->grows_mib = 230;
	pass(3 * 300 + 100);
	for (size_t i = 0; i < node.count; i++)
		assert_true(node.jobs[i].work_ms <= 0);
}

static void test_ceiling_makes_no_jobs_thrash(void **state)
{
	const struct model *a = add(440, 50), *b = add(440, 50);

	node.swap.used_percent = 50;
	pass(105);
	assert_true(a->work_ms <= 0 && b->work_ms <= 0);
}

static void test_job_that_is_too_large_runs(void **state)
{
	const struct model *large = add(2000, 100), *small = add(10, 100);

	pass(60);
	assert_int_equal(large->waits + small->waits, 0);
}

/* As in a pipeline. */
static void test_idle_job_gives_up_its_turn(void **state)
{
	struct model *a = add(600, 100), *b = add(600, 100);

	pass(5);
	assert_true(!a->t.awaits_turn && b->t.awaits_turn);
	a->sleeps = true;
	pass(6);
	assert_false(b->t.awaits_turn);
}

static void test_no_job_waits_for_ever(void **state)
{
	for (int i = 0; i < 3; i++)
		add(600, 100000);
	pass(1900);
	for (size_t i = 0; i < node.count; i++)
		assert_in_range(100000 - node.jobs[i].work_ms / 1000, 550, 750);
}

/* None fits, so count the time in which each may run. The last is larger, and less urgent. */
static void test_last_in_line_gets_turns(void **state)
{
	struct model *last;
	int64_t seconds = 0;

	add(4000, 1);
	add(4000, 1);
	last = add(4400, 1);
	last->t.need.priority = -1;
	for (int i = 0; i < 6000; i++) {
		pass(1);
		seconds += !last->t.awaits_turn;
	}
	assert_in_range(seconds, 400, 1000);
}

/* As when somebody kills the large child of a frozen script. */
static void test_job_that_shrinks_goes_on(void **state)
{
	struct model *b;

	add(600, 100);
	b = add(600, 100);
	pass(5);
	assert_true(b->t.awaits_turn);
	b->t.size_mib = 1;
	pass(1);
	assert_false(b->t.awaits_turn);
}

static void test_urgent_job_goes_first(void **state)
{
	struct model *a = add(600, 100), *b = add(600, 100);

	pass(5);
	b->t.need.priority = 1;
	pass(5);
	assert_true(a->t.awaits_turn && !b->t.awaits_turn);
}

static void test_user_takes_over_freeze(void **state)
{
	struct model *b;

	add(600, 100);
	b = add(600, 100);
	pass(5);
	b->t.is_leaving = b->t.is_held = true;
	pass(1);
	assert_true(b->t.awaits_turn);
	b->t.is_leaving = false;
	pass(1);
	assert_false(b->t.awaits_turn);
}

static void test_ceiling_goes_before_swap_is_full(void **state)
{
	add(800, 100);
	node.swap.used_percent = 50;
	pass(1);
	assert_in_range(node.ceiling_mib, 800, ROOM);
	node.swap.used_percent = 97;
	pass(1);
	assert_int_equal(node.ceiling_mib, 0);
}

static void test_any_crowd_finishes(void **state)
{
	for (uint64_t seed = 1; seed <= 200; seed++) {
		struct random r;
		int64_t in_a_row = 0;

		reset(NULL);
		random_seed(&r, seed);
		for (uint64_t n = 2 + random_below(&r, JOBS_MAX - 1); n > 0; n--) {
			struct model *m = add(20 + random_below(&r, ROOM - 100),
					      10 + (int64_t)random_below(&r, 50));

			m->t.need.uid = random_below(&r, 2);
			m->t.need.priority = (int32_t)random_below(&r, 3);
			in_a_row += m->work_ms / 1000 + 2;
		}
		pass(in_a_row);
		for (size_t i = 0; i < node.count; i++)
			assert_true(node.jobs[i].work_ms <= 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_jobs_that_fit_are_left_alone, reset),
		cmocka_unit_test_setup(test_twice_the_memory_takes_turns, reset),
		cmocka_unit_test_setup(test_growing_jobs_wait_while_small, reset),
		cmocka_unit_test_setup(test_grown_jobs_run_together, reset),
		cmocka_unit_test_setup(test_ceiling_makes_no_jobs_thrash, reset),
		cmocka_unit_test_setup(test_job_that_is_too_large_runs, reset),
		cmocka_unit_test_setup(test_idle_job_gives_up_its_turn, reset),
		cmocka_unit_test_setup(test_no_job_waits_for_ever, reset),
		cmocka_unit_test_setup(test_last_in_line_gets_turns, reset),
		cmocka_unit_test_setup(test_job_that_shrinks_goes_on, reset),
		cmocka_unit_test_setup(test_urgent_job_goes_first, reset),
		cmocka_unit_test_setup(test_user_takes_over_freeze, reset),
		cmocka_unit_test_setup(test_ceiling_goes_before_swap_is_full, reset),
		cmocka_unit_test_setup(test_any_crowd_finishes, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
