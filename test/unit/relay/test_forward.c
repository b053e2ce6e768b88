/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the way of a packet: who gets it, who may send it, hints, and answers for ended jobs. */
#include <netinet/ip6.h>

#include "common/array.h"
#include "test/unit/relay/relay_world.h"

static void test_between_job_and_outside(void **state)
{
	struct guest *at_home = start_job(1, JOB_A, 1), *away = start_job(1, JOB_B, 2);

	send_segment(world.gateway[1], CLIENT, JOB_A, 1);
	send_segment(world.gateway[1], CLIENT6, JOB_A6, 2);
	send_segment(world.gateway[1], CLIENT, JOB_B, 3);
	send_segment(world.gateway[1], CLIENT6, JOB_B6, 4);
	assert_received(at_home->device, "1 2");
	assert_received(away->device, "3 4");
	assert_devices_empty();

	send_segment(at_home->device, JOB_A, CLIENT, 5);
	send_segment(away->device, JOB_B, CLIENT, 6);
	send_segment(away->device, JOB_B6, CLIENT6, 7);
	send_segment(away->device, JOB_B, "10.213.0.1", 8);
	assert_received(world.gateway[1], "5 6 7 8");
	assert_devices_empty();
}

static void send_flags(int device, const char *from, const char *to, uint32_t seq, uint8_t flags)
{
	struct ip_packet p = segment(from, to, 80, seq);

	p.flags |= flags;
	send_packet(device, p);
}

/* Lets the timer of home's reminders fire, and returns their sequence numbers. */
static const char *reminders(const struct guest *g)
{
	(void)received(g->device);
	(void)received(world.gateway[1]);
	fire_timer(&world.relay[1].reminder_timer);
	return received(world.gateway[1]);
}

static void test_reminders_after_repeated_fin(void **state)
{
	struct guest *g = start_job(1, JOB_A, 2);

	send_flags(world.gateway[1], CLIENT, JOB_A, 1, TH_FIN);
	send_segment(g->device, JOB_A, CLIENT, 7);
	assert_string_equal(reminders(g), "");
	send_flags(world.gateway[1], CLIENT, JOB_A, 1, TH_FIN);
	assert_string_equal(reminders(g), "7");
	send_segment(g->device, JOB_A, CLIENT, 8);
	assert_string_equal(reminders(g), "8");
	send_flags(g->device, JOB_A, CLIENT, 8, TH_FIN);
	assert_string_equal(reminders(g), "");

	send_flags(g->device, JOB_A6, CLIENT6, 20, TH_FIN);
	send_flags(g->device, JOB_A6, CLIENT6, 20, TH_FIN);
	assert_string_equal(reminders(g), "21");
	send_flags(world.gateway[1], CLIENT6, JOB_A6, 1, TH_RST);
	assert_string_equal(reminders(g), "");
	assert_false(ev_is_active(&world.relay[1].reminder_timer));
}

static void test_equal_addresses_at_two_homes(void **state)
{
	struct guest *a1 = start_job(1, JOB_A, 3), *a2 = start_job(2, JOB_A, 3);
	struct guest *b1 = start_job(1, JOB_B, 2), *b2 = start_job(2, JOB_B, 1);

	send_segment(world.gateway[1], CLIENT, JOB_A, 1);
	send_segment(world.gateway[2], CLIENT, JOB_A, 2);
	/* The second round follows the hints of the first. */
	for (int round = 0; round < 2; round++) {
		send_segment(b1->device, JOB_B, JOB_A, 3);
		send_segment(b2->device, JOB_B, JOB_A, 4);
		send_segment(a1->device, JOB_A, JOB_B, 5);
		send_segment(a2->device, JOB_A, JOB_B, 6);
	}
	send_segment(b1->device, JOB_B, CLIENT, 7);
	send_segment(b2->device, JOB_B, CLIENT, 8);
	assert_received(a1->device, "1 3 3");
	assert_received(a2->device, "2 4 4");
	assert_received(b1->device, "5 5");
	assert_received(b2->device, "6 6");
	assert_received(world.gateway[1], "7");
	assert_received(world.gateway[2], "8");
	assert_devices_empty();
}

static void test_neighbours_need_no_link(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2), *b = start_job(1, JOB_B, 2);

	send_segment(a->device, JOB_A6, JOB_B6, 1);
	assert_received(b->device, "1");
	assert_int_equal(world.sent[2][1][FRAME_PACKET], 0);
	assert_devices_empty();
}

static void test_refused_packets(void **state)
{
	static const char *const refused[][2] = {
		/* false senders */
		{JOB_B, CLIENT},
		{JOB_C, JOB_B},
		{CLIENT, JOB_B},
		{"10.213.0.1", JOB_B},
		{"0.0.0.0", CLIENT},
		{JOB_B6, CLIENT6},
		{"2001:db8::ad5:2", JOB_B6},
		{"::ad5:2", JOB_B6},
		{"::", CLIENT6},
		/* receivers that are off limits */
		{JOB_A, "127.0.0.1"},
		{JOB_A, "127.255.0.53"},
		{JOB_A, "0.0.0.0"},
		{JOB_A, "0.1.2.3"},
		{JOB_A, "224.0.0.251"},
		{JOB_A, "255.255.255.255"},
		{JOB_A6, "::"},
		{JOB_A6, "::1"},
		{JOB_A6, "fe80::1"},
		{JOB_A, "169.254.7.7"},
	};
	struct guest *a = start_job(1, JOB_A, 2);

	start_job(1, JOB_B, 2);
	for (size_t i = 0; i < ARRAY_SIZE(refused); i++) {
		send_segment(a->device, refused[i][0], refused[i][1], 1);
		assert_int_equal(world.relay[2].usage.refused, i + 1);
	}
	send_segment(a->device, JOB_A6, "ff02::2", 1);
	assert_int_equal(world.sent[2][1][FRAME_PACKET], 0);
	assert_devices_empty();
}

/* Sends an IPv6 packet even if its addresses are mapped IPv4 addresses. */
static void send_as_ipv6(int device, const char *from, const char *to)
{
	const struct ip_packet p = segment(JOB_A6, CLIENT6, 80, 1);
	const struct in6_addr addresses[2] = {ip_address(from), ip_address(to)};
	uint8_t buf[PACKET_MAX] = {0};
	const size_t len = TUN_HEADER + ip_packet_write(&p, buf + TUN_HEADER);

	memcpy(buf + TUN_HEADER + offsetof(struct ip6_hdr, ip6_src), addresses, sizeof(addresses));
	assert_int_equal(write(device, buf, len), len);
	settle();
}

static void test_mapped_addresses_and_noise(void **state)
{
	struct guest *a = start_job(1, JOB_A, 1), *b = start_job(1, JOB_B, 1);

	send_as_ipv6(a->device, JOB_A, CLIENT6);
	send_as_ipv6(a->device, JOB_A, JOB_B);
	send_as_ipv6(a->device, JOB_A6, JOB_B);
	send_as_ipv6(a->device, JOB_A6, "127.0.0.1");
	assert_int_equal(write(a->device, "no packet at all", 16), 16);
	settle();
	assert_devices_empty();
	send_as_ipv6(a->device, JOB_A6, JOB_B6);
	assert_received(b->device, "1");
}

static void test_home_refuses_unknown_sender(void **state)
{
	struct guest *a = arrive(1, JOB_A, 2, 1, 0);

	set_state(a, STATE(RUNNING));
	send_segment(a->device, JOB_A, CLIENT, 1);
	assert_int_equal(world.relay[1].usage.refused, 1);
	assert_devices_empty();
}

/* ------------------------------------------------------------------ hints */

static void test_hint_shortens_the_way(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2), *b = start_job(1, JOB_B, 3);

	/* A burst gets one hint. */
	put_packet(a->device, segment(JOB_A, JOB_B, 80, 1));
	send_segment(a->device, JOB_A, JOB_B, 2);
	assert_int_equal(world.sent[1][2][FRAME_HINT], 1);
	assert_int_equal(world.relay[1].usage.passed_on, 2);

	send_segment(a->device, JOB_A, JOB_B, 3);
	assert_int_equal(world.sent[2][3][FRAME_PACKET], 1);
	assert_int_equal(world.sent[2][1][FRAME_PACKET], 2);

	world.cut[2][3] = true;
	send_segment(a->device, JOB_A, JOB_B, 4);
	assert_int_equal(world.sent[2][1][FRAME_PACKET], 3);
	assert_received(b->device, "1 2 3 4");
	assert_devices_empty();
}

/* @state points to the node to which the receiver moves. */
static void test_stale_hint_bounces(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2), *b = start_job(1, JOB_B, 3), *moved;
	const uint32_t node = *(const uint32_t *)*state;

	send_segment(a->device, JOB_A, JOB_B, 1);
	assert_received(b->device, "1");
	moved = move_job(b, JOB_B, node, NULL);
	end_guest(b->copy);
	route_find(&world.relay[1], 1, job_number(JOB_B))->hinted -= 1;

	send_segment(a->device, JOB_A, JOB_B, 2);
	assert_int_equal(world.sent[3][1][FRAME_PACKET], 1);
	send_segment(a->device, JOB_A, JOB_B, 3);
	assert_int_equal(world.sent[2][3][FRAME_PACKET], 1);
	assert_received(moved->device, "2 3");
	assert_devices_empty();
}

static void test_only_home_gives_hints(void **state)
{
	const struct frame_header h = {.home = 1, .to = job_number(JOB_B), .gen = 4};
	uint8_t frame[FRAME_HEADER];

	link_send(&world.relay[3], 2, FRAME_HINT, &h, frame, sizeof(frame));
	settle();
	assert_null(route_find(&world.relay[2], 1, h.to));
	link_send(&world.relay[1], 2, FRAME_HINT, &h, frame, sizeof(frame));
	settle();
	assert_int_equal(route_find(&world.relay[2], 1, h.to)->node, 4);
}

static void test_hop_limit(void **state)
{
	struct guest *first = start_job(1, JOB_A, 2), *second = move_job(first, JOB_A, 3, NULL);

	/* Each of the two former copies now points to the other one. */
	leave(second, 2, NULL);
	send_segment(world.gateway[1], CLIENT, JOB_A, 1);
	assert_in_range(world.sent[2][3][FRAME_PACKET], 1, 8);
	assert_int_equal(world.relay[2].usage.dropped + world.relay[3].usage.dropped, 1);
	assert_devices_empty();
}

/* ------------------------------------------------------------------ jobs that are not there */

static struct ip_packet syn(const char *from, const char *to)
{
	struct ip_packet p = segment(from, to, 80, 100);

	p.flow.remote_port = htons(40000);
	p.flags = TH_SYN;
	return p;
}

/* Sends @p, and checks that the answer is the reset of RFC 9293. */
static void expect_reset(int device, struct ip_packet p)
{
	const struct flow back = flow_reversed(&p.flow);
	struct ip_packet answer = {0};

	send_packet(device, p);
	assert_true(take_packet(device, &answer));
	assert_memory_equal(&answer.flow, &back, sizeof(back));
	assert_int_equal(answer.flags, p.flags & TH_ACK ? TH_RST : TH_RST | TH_ACK);
	assert_int_equal(answer.seq, p.flags & TH_ACK ? p.ack : 0);
	assert_int_equal(answer.ack, p.flags & TH_ACK ? 0 : p.seq + 1);
	assert_devices_empty();
}

static void test_reset_for_ended_job(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2), *b = start_job(1, JOB_B, 3);
	struct ip_packet data = segment(CLIENT, JOB_A, 80, 1);

	leave(a, 0, NULL);
	set_route(1, JOB_A, 0, false);
	data.ack = 77;
	expect_reset(world.gateway[1], data);
	end_guest(a->copy);
	expect_reset(world.gateway[1], data);
	expect_reset(world.gateway[1], syn(CLIENT, JOB_A));
	expect_reset(world.gateway[1], syn(CLIENT6, JOB_A6));
	expect_reset(b->device, syn(JOB_B, JOB_A));
	expect_reset(b->device, syn(JOB_B, JOB_C)); /* which never ran */

	data.flags = TH_RST;
	send_packet(world.gateway[1], data);
	data.protocol = IPPROTO_UDP;
	send_packet(world.gateway[1], data);
	assert_devices_empty();
}

/* After a restart of its relay, a living job has no copy for a moment. */
static void test_no_reset_for_living_job(void **state)
{
	set_route(1, JOB_A, 1, false);
	set_route(1, JOB_B, 2, false);
	send_segment(world.gateway[1], CLIENT, JOB_A, 1);
	send_segment(world.gateway[1], CLIENT, JOB_B, 2);
	assert_int_equal(world.sent[1][2][FRAME_PACKET], 1);
	assert_devices_empty();
}

/* The client must repeat its SYN, which then reaches another replica. */
static void test_replica_never_refuses(void **state)
{
	struct guest *a = start_job(1, JOB_A, 2);
	struct ip_packet refusal = segment(JOB_A, CLIENT, 80, 0);

	refusal.flags = TH_RST | TH_ACK;
	send_packet(a->device, refusal);
	assert_received(world.gateway[1], "0");
	set_route(1, JOB_A, 2, true);
	send_packet(a->device, refusal);
	refusal.seq = 5; /* the reset of an established connection */
	send_packet(a->device, refusal);
	assert_received(world.gateway[1], "5");

	leave(a, 0, NULL);
	set_route(1, JOB_A, 0, false);
	send_packet(world.gateway[1], syn(CLIENT, JOB_A));
	assert_devices_empty();
	expect_reset(world.gateway[1], segment(CLIENT, JOB_A, 80, 1));
}

static void test_bad_frames(void **state)
{
	uint8_t body[FRAME_HEADER + TUN_HEADER + 40] = {0};
	struct chan_frame f = {.type = FRAME_HINT, .body = body, .len = FRAME_HEADER - 1};

	assert_int_equal(forward_frame(&world.relay[1], 2, &f), -EPROTO);
	for (f.len = 0; f.len <= sizeof(body); f.len++)
		for (f.type = FRAME_PACKET; f.type <= FRAME_HELD_PACKET; f.type++)
			assert_int_equal(forward_frame(&world.relay[1], 2, &f), -EPROTO);
	f = (struct chan_frame){.type = 1000, .body = body, .len = sizeof(body)};
	assert_int_equal(forward_frame(&world.relay[1], 2, &f), 0);
}

int main(void)
{
	static uint32_t home = 1, other = 4;
	const struct CMUnitTest tests[] = {
		world_test(test_between_job_and_outside),
		world_test(test_reminders_after_repeated_fin),
		world_test(test_equal_addresses_at_two_homes),
		world_test(test_neighbours_need_no_link),
		world_test(test_refused_packets),
		world_test(test_mapped_addresses_and_noise),
		world_test(test_home_refuses_unknown_sender),
		world_test(test_hint_shortens_the_way),
		cmocka_unit_test_prestate_setup_teardown(test_stale_hint_bounces, world_setup,
							 world_teardown, &home),
		cmocka_unit_test_prestate_setup_teardown(test_stale_hint_bounces, world_setup,
							 world_teardown, &other),
		world_test(test_only_home_gives_hints),
		world_test(test_hop_limit),
		world_test(test_reset_for_ended_job),
		world_test(test_no_reset_for_living_job),
		world_test(test_replica_never_refuses),
		world_test(test_bad_frames),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
