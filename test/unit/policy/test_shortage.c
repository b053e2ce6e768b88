/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests whom a node freezes, thaws and parks, on a simulated node with 1 GiB. */
#include <sys/param.h>

#include "policy/memory/shortage.h"
#include "policy/random.h"
#include "test/unit/policy/policy_world.h"

enum { TOTAL = 1024, RESERVE = 64, JOBS_MAX = 20, STEP_MS = 10, STEP_MIB = 10 };

/* It grows by a GiB per second up to its peak, works for a while, and ends. */
struct model {
	struct tenant t;
	uint32_t peak_mib;
	int64_t work_ms;
	bool sleeps, is_parked, has_ended;
	unsigned int freezes, parks;
};

static struct {
	struct shortage policy;
	struct model jobs[JOBS_MAX];
	size_t count, turn;
	int64_t now_ms;
	int owner_mib, least_free_mib;
	uint32_t coming_mib;
} node;

static int reset(void **state)
{
	node = (typeof(node)){.now_ms = 1000000, .owner_mib = 50, .least_free_mib = TOTAL};
	return 0;
}

static struct model *add(uint32_t size_mib, uint32_t peak_mib, int64_t work_s)
{
	node.jobs[node.count] = (struct model){.t = {.size_mib = size_mib,
						     .base_mib = size_mib,
						     .can_park = true,
						     .busy_ms = node.now_ms},
					       .peak_mib = peak_mib,
					       .work_ms = work_s * 1000};
	return &node.jobs[node.count++];
}

static bool is_here(const struct model *m)
{
	return !m->is_parked && !m->has_ended;
}

static int free_mib(void)
{
	int left = TOTAL - node.owner_mib;

	for (const struct model *m = node.jobs; m < node.jobs + node.count; m++)
		left -= is_here(m) ? (int)m->t.size_mib : 0;
	return left;
}

/* Two jobs grow at a time, as on two CPUs. */
static void run_jobs(void)
{
	unsigned int cpus = 2;

	node.turn++;
	for (size_t i = 0; i < node.count; i++) {
		struct model *m = &node.jobs[(i + node.turn) % node.count];
		const bool runs = is_here(m) && m->t.state != TENANT_FROZEN && !m->t.is_held;

		m->t.is_busy = runs && !m->sleeps;
		if (runs && m->t.size_mib == m->peak_mib) {
			m->work_ms -= STEP_MS;
			m->has_ended = m->work_ms <= 0;
		} else if (runs && cpus) {
			m->t.size_mib = MIN(m->t.size_mib + STEP_MIB, m->peak_mib);
			cpus--;
		}
	}
	node.least_free_mib = MIN(node.least_free_mib, free_mib());
}

/* Plays the queue. */
static void resume_one(void)
{
	int budget = free_mib() - RESERVE;

	for (const struct model *m = node.jobs; m < node.jobs + node.count; m++) {
		if (is_here(m) && m->t.state == TENANT_FROZEN)
			return;
		if (is_here(m))
			budget -= (int)(MAX(m->t.need.memory_mib, m->t.size_mib) - m->t.size_mib);
	}
	for (struct model *m = node.jobs; m < node.jobs + node.count; m++) {
		if (!m->is_parked || (int)m->t.resume_mib > budget)
			continue;
		m->is_parked = false;
		m->t.state = TENANT_RUNS;
		m->t.need.memory_mib = m->t.resume_mib;
		return;
	}
}

static void decide(void)
{
	struct tenant *tenants[JOBS_MAX];
	struct shortage_view v = {node.now_ms,     TOTAL,   RESERVE, (uint32_t)MAX(free_mib(), 0),
				  node.coming_mib, tenants, 0};

	for (struct model *m = node.jobs; m < node.jobs + node.count; m++)
		if (is_here(m))
			tenants[v.count++] = &m->t;
	shortage_decide(&node.policy, &v);
	for (struct model *m = node.jobs; m < node.jobs + node.count; m++) {
		if (!is_here(m))
			continue;
		m->freezes += m->t.action == TENANT_FREEZE;
		m->is_parked = m->t.action == TENANT_PARK;
		m->parks += m->is_parked;
	}
}

static void pass(int64_t seconds)
{
	for (const int64_t end = node.now_ms + seconds * 1000; node.now_ms < end;
	     node.now_ms += STEP_MS) {
		run_jobs();
		decide();
		resume_one();
	}
}

static void test_grower_waits_for_busy_job(void **state)
{
	const struct model *holder = add(600, 600, 100), *grower = add(0, 600, 1);

	pass(99);
	assert_int_equal(grower->t.state, TENANT_FROZEN);
	pass(5);
	assert_true(grower->has_ended);
	assert_int_equal(holder->freezes + holder->parks + grower->parks, 0);
}

/* The busy job may be waiting for the frozen one. */
static void test_no_wait_is_for_ever(void **state)
{
	const struct model *holder = add(600, 600, 9999), *grower = add(0, 600, 1);

	pass(610);
	assert_true(grower->has_ended);
	assert_int_equal(holder->parks, 1);
	assert_false(holder->is_parked);
}

static void test_cheapest_idle_job_is_parked(void **state)
{
	struct model *large = add(400, 400, 999), *small = add(200, 200, 999);

	large->sleeps = small->sleeps = true;
	add(0, 400, 999);
	pass(25);
	assert_true(small->is_parked && !large->is_parked);
}

static void test_least_urgent_job_is_parked(void **state)
{
	struct model *large = add(400, 400, 999), *small = add(200, 200, 999);

	large->t.need.priority = -2;
	small->t.need.priority = -1;
	add(0, 400, 999);
	pass(5);
	assert_true(large->is_parked && !small->is_parked);
}

static void test_priority_does_not_count_between_users(void **state)
{
	const struct model *other = add(600, 600, 999);

	add(0, 600, 1)->t.need = (struct need){.uid = 7, .priority = PRIORITY_MAX};
	pass(100);
	assert_int_equal(other->parks, 0);
}

static void test_declared_memory_is_not_rationed(void **state)
{
	struct model *m = add(0, 900, 1);

	m->t.need.memory_mib = 900;
	pass(3);
	assert_true(m->has_ended && !m->freezes);
}

static void test_lone_job_gets_all(void **state)
{
	struct model *m = add(0, 970, 60);

	m->t.elsewhere_mib = TOTAL;
	pass(70);
	assert_true(m->has_ended && !m->parks);
}

static void test_lone_job_waits_for_larger_node(void **state)
{
	struct model *m = add(0, 2000, 1);

	m->t.elsewhere_mib = 4 * TOTAL;
	pass(10);
	assert_true(m->is_parked);
	assert_in_range(m->t.resume_mib, TOTAL, 3 * TOTAL);
}

static void test_grower_yields_to_job_that_cannot_be_parked(void **state)
{
	struct model *holder = add(600, 600, 100), *grower = add(0, 600, 1);

	holder->t.can_park = false;
	holder->sleeps = true;
	pass(110);
	assert_true(grower->has_ended && node.least_free_mib > 0);
}

static void test_no_deadlock_without_parking(void **state)
{
	struct model *a = add(0, 560, 1), *b = add(0, 570, 1);

	a->t.can_park = b->t.can_park = false;
	pass(20);
	assert_true(a->t.state == TENANT_FROZEN && b->t.state == TENANT_FROZEN);
	pass(20);
	assert_true(a->has_ended && b->has_ended);
}

static void test_job_that_could_not_resume_stays(void **state)
{
	struct model *m = add(600, 600, 999);

	m->sleeps = true;
	m->t.need.memory_mib = TOTAL;
	add(0, 600, 1);
	pass(100);
	assert_int_equal(m->parks, 0);
}

static void test_owner_gets_memory(void **state)
{
	const struct model *m = add(500, 500, 999);

	pass(1);
	node.owner_mib = 450;
	pass(1);
	assert_true(m->is_parked);
	node.owner_mib = 50;
	pass(1);
	assert_false(m->is_parked);
}

static void test_room_stays_for_arriving_job(void **state)
{
	const struct model *m = add(0, 800, 1);

	node.coming_mib = 400;
	pass(100);
	assert_true(node.least_free_mib > 400 && !m->parks);
}

static void test_user_takes_over_freeze(void **state)
{
	struct model *m = add(0, 600, 1);

	add(600, 600, 100);
	pass(2);
	m->t.is_held = true;
	decide();
	assert_int_equal(m->t.action, TENANT_THAW);
}

static void test_jobs_that_start_in_a_row(void **state)
{
	while (node.count < JOBS_MAX) {
		add(0, 300, 30)->t.can_park = false;
		decide();
		pass(1);
	}
	assert_in_range(node.least_free_mib, 48, TOTAL);
}

static void test_any_crowd_finishes(void **state)
{
	struct random chance;

	random_seed(&chance, 1);
	for (unsigned int round = 0; round < 40; round++) {
		reset(NULL);
		for (unsigned int i = 0; i <= round % JOBS_MAX; i++) {
			struct model *m = add(0, 20 + random_below(&chance, 750), 10);

			m->sleeps = random_below(&chance, 2);
			m->t.need.priority = (int32_t)random_below(&chance, 2);
			m->t.need.memory_mib = random_below(&chance, 2) * m->peak_mib;
		}
		pass(400);
		/* Declared memory may leave half of the floor, and others get one more step. */
		assert_in_range(node.least_free_mib, 48 - 2 * STEP_MIB, TOTAL);
		for (const struct model *m = node.jobs; m < node.jobs + node.count; m++) {
			assert_true(m->has_ended);
			assert_in_range(m->parks, 0, 4);
		}
	}
}

static void test_pause(void **state)
{
	assert_true(shortage_pause_ms(32768, 20000, 4) > 1000);
	assert_in_range(shortage_pause_ms(TOTAL, 300, 2), 10, 50);
	assert_in_range(shortage_pause_ms(TOTAL, 0, 0), 1, 10);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_grower_waits_for_busy_job, reset),
		cmocka_unit_test_setup(test_no_wait_is_for_ever, reset),
		cmocka_unit_test_setup(test_cheapest_idle_job_is_parked, reset),
		cmocka_unit_test_setup(test_least_urgent_job_is_parked, reset),
		cmocka_unit_test_setup(test_priority_does_not_count_between_users, reset),
		cmocka_unit_test_setup(test_declared_memory_is_not_rationed, reset),
		cmocka_unit_test_setup(test_lone_job_gets_all, reset),
		cmocka_unit_test_setup(test_lone_job_waits_for_larger_node, reset),
		cmocka_unit_test_setup(test_grower_yields_to_job_that_cannot_be_parked, reset),
		cmocka_unit_test_setup(test_no_deadlock_without_parking, reset),
		cmocka_unit_test_setup(test_job_that_could_not_resume_stays, reset),
		cmocka_unit_test_setup(test_owner_gets_memory, reset),
		cmocka_unit_test_setup(test_room_stays_for_arriving_job, reset),
		cmocka_unit_test_setup(test_user_takes_over_freeze, reset),
		cmocka_unit_test_setup(test_jobs_that_start_in_a_row, reset),
		cmocka_unit_test_setup(test_any_crowd_finishes, reset),
		cmocka_unit_test_setup(test_pause, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
