/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the relay's reports of traffic, and which of two talking jobs is drawn to the other. */
#include "test/unit/relay/relay_world.h"

#define SEGMENT_BYTES 40

static const Mosix__RelayUsage *report(uint32_t node)
{
	fire_timer(&world.relay[node].usage_timer);
	return world.report;
}

static const Mosix__RelayUseRow *only_row(uint32_t node)
{
	assert_int_equal(report(node)->n_rows, 1);
	return world.report->rows[0];
}

static void test_counts_once(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);
	const Mosix__RelayUseRow *row;

	assert_false(ev_is_active(&world.relay[2].usage_timer));
	send_segment(world.gateway[1], CLIENT, JOB_A, 1);
	send_segment(a->device, JOB_A, CLIENT, 2);
	send_segment(a->device, JOB_B, CLIENT, 3);
	row = only_row(2);
	assert_int_equal(row->job, a->attach.job);
	assert_int_equal(row->gen, 1);
	assert_int_equal(row->node, 1);
	assert_int_equal(row->packets, 2);
	assert_int_equal(row->bytes, 2 * SEGMENT_BYTES);
	assert_true(row->attracts);
	assert_int_equal(world.report->refused, 1);
	assert_false(ev_is_active(&world.relay[2].usage_timer));

	send_segment(a->device, JOB_A, CLIENT, 4);
	assert_int_equal(only_row(2)->packets, 1);
	assert_int_equal(world.report->refused, 0);
}

static void test_higher_address_moves_first(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2), *b = start_job(1, JOB_B, 3);
	int seconds = 0;

	/* The first packets go by way of home, and bring the hints. */
	send_segment(a->device, JOB_A, JOB_B, 1);
	send_segment(b->device, JOB_B, JOB_A, 1);
	report(2);
	report(3);
	do {
		assert_true(++seconds < 60);
		send_segment(a->device, JOB_A, JOB_B, 1);
		send_segment(b->device, JOB_B, JOB_A, 1);
		assert_true(only_row(3)->attracts);
		assert_int_equal(world.report->rows[0]->node, 2);
		assert_int_equal(only_row(2)->node, 3);
	} while (!world.report->rows[0]->attracts);
	assert_true(seconds > 3);
}

static void test_neighbours_attract_each_other(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);

	start_job(1, JOB_B, 2);
	send_segment(a->device, JOB_A, JOB_B, 1);
	assert_int_equal(report(2)->n_rows, 2);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(world.report->rows[i]->node, 2);
		assert_true(world.report->rows[i]->attracts);
	}
}

static void test_busiest_node_keeps_its_row(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);
	struct packet p = {.len = FRAME_HEADER + TUN_HEADER + 60000};

	usage_add_packet(a->copy, &p, 0, 3);
	p.len = FRAME_HEADER + TUN_HEADER + SEGMENT_BYTES;
	for (uint32_t node = 10; node < 100; node++)
		usage_add_packet(a->copy, &p, 0, node);
	assert_int_equal(report(2)->n_rows, USE_NODES);
	assert_int_equal(world.report->rows[0]->node, 3);
	assert_int_equal(world.report->rows[0]->bytes, 60000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		world_test(test_counts_once),
		world_test(test_higher_address_moves_first),
		world_test(test_neighbours_attract_each_other),
		world_test(test_busiest_node_keeps_its_row),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
