/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what happens to the input and output of a copy during a move, and after it. */
#include "common/array.h"
#include "policy/random.h"
#include "test/unit/relay/relay_world.h"

#define CLOSING_PORT 81

static void from_client(uint32_t seq)
{
	send_segment(world.gateway[1], CLIENT, JOB_A, seq);
}

static void test_commit(void **state)
{
	/* Node 1 is the home. */
	for (uint32_t i = 0; i < 9; i++) {
		const uint32_t from = 1 + i / 3, to = 1 + i % 3;
		struct guest *source, *destination;

		if (from == to)
			continue;
		source = start_job(1, JOB_A, from);
		destination = prepare_move(source, JOB_A, to);
		from_client(1);
		assert_received(source->device, "1");
		set_state(source, STATE(HELD));
		from_client(2);
		set_state(source, STATE(MUTED));
		from_client(3);
		set_route(1, JOB_A, to, false);
		from_client(4);
		set_state(destination, STATE(RUNNING));
		from_client(5);
		assert_devices_empty();
		leave(source, to, NULL);
		from_client(6);
		assert_received(destination->device, "2 3 4 5 6");
		assert_devices_empty();
		end_guest(source->copy);
		end_guest(destination->copy);
	}
}

static void test_abort(void **state)
{
	for (uint32_t from = 1; from <= 2; from++) {
		struct guest *source = start_job(1, JOB_A, from);
		struct guest *destination = prepare_move(source, JOB_A, 3 - from);

		set_state(source, STATE(HELD));
		from_client(1);
		set_state(source, STATE(MUTED));
		from_client(2);
		send_segment(source->device, JOB_A, CLIENT, 9);
		assert_devices_empty();
		end_guest(destination->copy);
		set_state(source, STATE(RUNNING));
		from_client(3);
		assert_received(source->device, "1 2 3");
		assert_received(world.gateway[1], "9");
		assert_devices_empty();
		end_guest(source->copy);
	}
}

/* A job on the destination talks to the frozen source, never to the copy that is being restored. */
static void test_neighbour_of_the_destination(void **state)
{
	struct guest *source = start_job(1, JOB_A, 2), *b = start_job(1, JOB_B, 3);
	struct guest *destination = prepare_move(source, JOB_A, 3);

	send_segment(b->device, JOB_B, JOB_A, 1);
	assert_received(source->device, "1");
	set_state(source, STATE(HELD));
	send_segment(b->device, JOB_B, JOB_A, 2);
	set_route(1, JOB_A, 3, false);
	leave(source, 3, NULL);
	send_segment(b->device, JOB_B, JOB_A, 3);
	set_state(destination, STATE(RUNNING));
	send_segment(b->device, JOB_B, JOB_A, 4);
	assert_received(destination->device, "2 3 4");
	assert_devices_empty();
}

static void test_source_never_hands_over(void **state)
{
	struct guest *source = start_job(1, JOB_A, 2),
		     *destination = prepare_move(source, JOB_A, 3);

	set_state(source, STATE(HELD));
	from_client(1);
	set_route(1, JOB_A, 3, false);
	set_state(destination, STATE(RUNNING));
	from_client(2);
	fire_timer(&destination->copy->timer);
	assert_received(destination->device, "2");
	/* A packet that comes late is still delivered. */
	leave(source, 3, NULL);
	settle();
	assert_received(destination->device, "1");
}

static void test_held_input_is_limited(void **state)
{
	static uint8_t frame[FRAME_PACKET_MAX];
	struct guest *a = start_job(1, JOB_A, 1);
	struct packet p = {.frame = frame, .len = sizeof(frame)};

	set_state(a, STATE(HELD));
	for (int i = 0; i < 1000; i++)
		assert_true(copy_take(a->copy, &p));
	assert_in_range(world.relay[1].usage.dropped, 500, 900);
}

/* ------------------------------------------------------------------ any order of events */

#define RANDOM_MOVES 8

struct traffic {
	struct random random;
	struct guest *partner;
	uint32_t sent;
	uint8_t arrived[4096];
};

/* Sends a few packets from outside and from another job, and advances a few links. */
static void stir(struct traffic *t)
{
	for (uint32_t i = random_below(&t->random, 3); i > 0; i--) {
		put_packet(world.gateway[1], segment(CLIENT, JOB_A, 80, t->sent++));
		put_packet(t->partner->device, segment(JOB_B, JOB_A, 80, t->sent++));
	}
	read_devices();
	for (uint32_t i = random_below(&t->random, 12); i > 0; i--) {
		const uint32_t from = random_below(&t->random, NODES + 1);

		carry_frame(from, random_below(&t->random, NODES + 1));
	}
}

/* The source and the destination learn of the commit in either order. */
static void commit_randomly(struct traffic *t, struct guest *source, struct guest *destination)
{
	const uint32_t node = destination->copy->relay->self, first = random_below(&t->random, 2);

	set_route(1, JOB_A, node, false);
	for (uint32_t step = 0; step < 2; step++) {
		stir(t);
		if (step == first)
			leave(source, node, NULL);
		else
			set_state(destination, STATE(RUNNING));
	}
}

/* Commits or aborts one move, and returns the guest that has the job afterwards. */
static struct guest *move_randomly(struct traffic *t, struct guest *source)
{
	const uint32_t node =
		1 + (source->copy->relay->self + random_below(&t->random, NODES - 1)) % NODES;
	struct guest *destination = prepare_move(source, JOB_A, node);
	const bool aborts = !random_below(&t->random, 3);

	stir(t);
	set_state(source, STATE(HELD));
	stir(t);
	set_state(source, STATE(MUTED));
	stir(t);
	if (aborts) {
		end_guest(destination->copy);
		set_state(source, STATE(RUNNING));
	} else {
		commit_randomly(t, source, destination);
	}
	stir(t);
	settle();
	if (!aborts && random_below(&t->random, 2))
		end_guest(source->copy);
	return aborts ? source : destination;
}

static void check_random_moves(uint64_t seed)
{
	struct traffic t = {0};
	struct ip_packet p;
	struct guest *g;

	random_seed(&t.random, seed);
	t.partner = start_job(1, JOB_B, 1 + random_below(&t.random, NODES));
	g = start_job(1, JOB_A, 1 + random_below(&t.random, NODES));
	for (int i = 0; i < RANDOM_MOVES; i++) {
		g = move_randomly(&t, g);
		route_find(&world.relay[1], 1, job_number(JOB_A))->hinted -= 1;
	}
	for (size_t i = 1; i < world.guest_count; i++)
		while (take_packet(world.guests[i].device, &p))
			t.arrived[p.seq]++;
	for (uint32_t i = 0; i < t.sent; i++)
		if (t.arrived[i] != 1)
			fail_msg("seed %d: packet %u arrived %d times", (int)seed, i, t.arrived[i]);
	assert_devices_empty();
}

static void test_each_packet_arrives_once(void **state)
{
	for (uint64_t seed = 1; seed <= 300; seed++) {
		check_random_moves(seed);
		world_teardown(state);
		world_setup(state);
	}
}

/* ------------------------------------------------------------------ output */

static struct flow closing_flow(void)
{
	return segment(CLIENT, JOB_A, CLOSING_PORT, 0).flow;
}

static void closing_input(uint32_t seq)
{
	send_packet(world.gateway[1], segment(CLIENT, JOB_A, CLOSING_PORT, seq));
}

static void closing_output(const struct guest *g, uint32_t seq)
{
	send_packet(g->device, segment(JOB_A, CLIENT, CLOSING_PORT, seq));
}

static void test_muted_and_departed_output(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);
	struct flow closing = closing_flow();

	set_state(a, STATE(HELD));
	/* All that the job sent before it was muted goes out, even more than one batch. */
	for (int i = 0; i < 3 * READ_BATCH; i++)
		put_packet(a->device, segment(JOB_A, CLIENT, 80, 1));
	set_state(a, STATE(MUTED));
	assert_int_equal(world.sent[2][1][FRAME_PACKET], 3 * READ_BATCH);
	settle();
	received(world.gateway[1]);

	send_segment(a->device, JOB_A, CLIENT, 2);
	closing_output(a, 3);
	assert_devices_empty();
	leave(a, 3, &closing);
	send_segment(a->device, JOB_A, CLIENT, 4);
	closing_output(a, 5);
	assert_received(world.gateway[1], "3 5");
}

static void test_closing_flow_stays_behind(void **state)
{
	struct guest *first = start_job(1, JOB_A, 2), *second = prepare_move(first, JOB_A, 3),
		     *last;
	struct ip_packet syn = segment(CLIENT, JOB_A, CLOSING_PORT, 7);
	struct flow closing = closing_flow();

	set_state(first, STATE(HELD));
	closing_input(1);
	set_route(1, JOB_A, 3, false);
	closing_input(2);
	leave(first, 3, &closing);
	set_state(second, STATE(RUNNING));
	from_client(3);
	end_guest(first->copy);
	assert_received(second->device, "3");

	/* The later copies inherit the entry, but only its owner may send. */
	last = move_job(move_job(second, JOB_A, 1, NULL), JOB_A, 2, NULL);
	closing_input(4);
	closing_output(second, 5);
	closing_output(first, 6);
	assert_received(first->device, "1 2 4");
	assert_received(world.gateway[1], "6");

	/* A new connection with the same ports belongs to the running copy. */
	syn.flags = TH_SYN;
	send_packet(world.gateway[1], syn);
	closing_input(8);
	assert_received(last->device, "7 8");
	assert_devices_empty();
}

static void test_ended_copy_stays_while_closing(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);
	struct flow closing = closing_flow();

	leave(a, 0, &closing);
	set_route(1, JOB_A, 0, false);
	end_guest(a->copy);
	closing_input(1);
	closing_output(a, 2);
	assert_received(a->device, "1");
	assert_received(world.gateway[1], "2");

	a->copy->closing->seen -= CLOSING_SECONDS + 1;
	fire_timer(&a->copy->timer);
	assert_null(world.relay[2].copies);
}

static void test_invalid_copies(void **state)
{
	static const uint32_t invalid[][2] = {
		{0x0ad50002, 0},  {0x0ad50002, 33}, {0x0ad50000, 16},
		{0x0ad50001, 16}, {0x0ad5ffff, 16},
	};
	Mosix__RelayAttach m = MOSIX__RELAY_ATTACH__INIT;

	m.job = jobid_make(1, 1);
	for (size_t i = 0; i < ARRAY_SIZE(invalid); i++) {
		m.address = invalid[i][0];
		m.prefix = invalid[i][1];
		assert_null(copy_new(&world.relay[1], &m));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		world_test(test_commit),
		world_test(test_abort),
		world_test(test_neighbour_of_the_destination),
		world_test(test_source_never_hands_over),
		world_test(test_held_input_is_limited),
		world_test(test_each_packet_arrives_once),
		world_test(test_muted_and_departed_output),
		world_test(test_closing_flow_stays_behind),
		world_test(test_ended_copy_stays_while_closing),
		world_test(test_invalid_copies),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
