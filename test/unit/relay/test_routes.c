/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the daemon replaces the relay's routes, and which routes expire. */
#include "test/unit/relay/relay_world.h"

static struct route *find_route(uint32_t node, uint32_t home, const char *address)
{
	return route_find(&world.relay[node], home, job_number(address));
}

static void sweep_after(uint32_t node, double seconds)
{
	for (struct route *to = world.relay[node].routes; to; to = to->hh.next)
		to->used -= seconds;
	fire_timer(&world.relay[node].routes_timer);
}

static void test_replace(void **state)
{
	Mosix__RelayRoute route = MOSIX__RELAY_ROUTE__INIT, *list[] = {&route};
	Mosix__RelayConfig config = MOSIX__RELAY_CONFIG__INIT;

	set_route(1, JOB_A, 2, false);
	set_route(1, JOB_B, 2, false);
	route_get(&world.relay[1], 2, job_number(JOB_A))->node = 4;
	route.address = job_number(JOB_B);
	route.node = 3;
	config.routes = list;
	config.n_routes = 1;
	routes_replace(&world.relay[1], &config);
	assert_true(find_route(1, 1, JOB_A)->ended);
	assert_int_equal(find_route(1, 1, JOB_A)->node, 2); /* for its closing connections */
	assert_false(find_route(1, 1, JOB_B)->ended);
	assert_int_equal(find_route(1, 1, JOB_B)->node, 3);
	assert_false(find_route(1, 2, JOB_A)->ended);
}

static void test_hint_expires_unless_used(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);

	start_job(1, JOB_B, 3);
	for (int i = 0; i < 3; i++) {
		send_segment(a->device, JOB_A, JOB_B, 1);
		sweep_after(2, CLOSING_SECONDS - 1);
		assert_non_null(find_route(2, 1, JOB_B));
	}
	sweep_after(2, 2);
	assert_null(find_route(2, 1, JOB_B));
	assert_non_null(find_route(2, 1, JOB_A));
}

static void test_own_route_expires_after_the_end(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);

	sweep_after(1, 10 * CLOSING_SECONDS);
	assert_non_null(find_route(1, 1, JOB_A));
	set_route(1, JOB_A, 0, false);
	sweep_after(1, CLOSING_SECONDS - 1);
	send_segment(a->device, JOB_A, CLIENT, 1);
	sweep_after(1, CLOSING_SECONDS - 1);
	assert_non_null(find_route(1, 1, JOB_A));

	world.idle_checks = 0;
	sweep_after(1, 2);
	assert_null(world.relay[1].routes);
	assert_false(ev_is_active(&world.relay[1].routes_timer));
	assert_int_equal(world.idle_checks, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		world_test(test_replace),
		world_test(test_hint_expires_unless_used),
		world_test(test_own_route_expires_after_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
