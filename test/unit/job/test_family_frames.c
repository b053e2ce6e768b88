/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the frames of the job link that only automatic children use. */
#include "common/array.h"
#include "job/link/endpoint.h"
#include "test/unit/harness.h"

static const struct {
	enum link_kind kind;
	int number; /* on the wire, after LINK_KEYS */
	enum endpoint_side from;
	uint32_t len;
} frames[] = {
	{LINK_WANT, 1, ENDPOINT_GUEST, 12},      {LINK_FLUSH, 2, ENDPOINT_GUEST, 8},
	{LINK_LEADS, 3, ENDPOINT_GUEST, 0},      {LINK_ORPHANS, 4, ENDPOINT_GUEST, 0},
	{LINK_CALL, 5, ENDPOINT_GUEST, 24},      {LINK_RESULT, 6, ENDPOINT_DEPUTY, 8},
	{LINK_DESCENDANT, 7, ENDPOINT_GUEST, 4},
};
static const uint8_t body[] = "abcdefghijklmnopqrstuvwxyz";
static struct endpoint *ends[2];

static void exchange(void)
{
	struct link_frame f;

	for (int turn = 0; turn < 6; turn++)
		while (endpoint_next_to_send(ends[turn % 2], &f))
			assert_int_equal(endpoint_receive(ends[!(turn % 2)], &f), 0);
}

static void new_path(void)
{
	for (int side = 0; side < 2; side++) {
		endpoint_path_down(ends[side]);
		endpoint_path_up(ends[side]);
	}
	exchange();
}

static int setup(void **state)
{
	assert_int_equal(endpoint_new(&ends[ENDPOINT_DEPUTY], ENDPOINT_DEPUTY), 0);
	assert_int_equal(endpoint_new(&ends[ENDPOINT_GUEST], ENDPOINT_GUEST), 0);
	new_path();
	return 0;
}

static int teardown(void **state)
{
	endpoint_free(ends[0]);
	endpoint_free(ends[1]);
	return 0;
}

static void move_guest(void)
{
	uint8_t *packed;
	size_t len;

	assert_int_equal(endpoint_pack(ends[ENDPOINT_GUEST], &packed, &len), 0);
	endpoint_free(ends[ENDPOINT_GUEST]);
	assert_int_equal(endpoint_unpack(&ends[ENDPOINT_GUEST], packed, len), 0);
	free(packed);
	new_path();
}

static void test_lengths(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(frames); i++) {
		assert_int_equal(frames[i].kind, LINK_KEYS + frames[i].number);
		for (uint32_t len = 0; len < sizeof(body); len++) {
			uint8_t wire[LINK_REF + LINK_HEADER + sizeof(body)] = {0};
			struct link_frame f = {.kind = frames[i].kind, .len = len};
			uint64_t job;
			uint32_t gen;

			link_frame_pack(1, 1, &f, wire);
			assert_int_equal(link_frame_unpack(wire, LINK_REF + LINK_HEADER + len, &job,
							   &gen, &f),
					 len == frames[i].len ? 0 : -EPROTO);
			assert_int_equal(
				endpoint_control_put(ends[frames[i].from], f.kind, 0, body, len),
				len == frames[i].len ? 0 : -EINVAL);
		}
	}
}

static void test_wrong_side_or_stream(void **state)
{
	struct endpoint *guest = ends[ENDPOINT_GUEST];

	for (size_t i = 0; i < ARRAY_SIZE(frames); i++)
		assert_int_equal(endpoint_control_put(ends[!frames[i].from], frames[i].kind, 0,
						      body, frames[i].len),
				 -EINVAL);
	assert_int_equal(endpoint_control_put(guest, LINK_WANT, LINK_STREAM_END, body, 12),
			 -EINVAL);
	assert_int_equal(endpoint_control_put(guest, LINK_FLUSH, LINK_STREAM_END, body, 8),
			 -EINVAL);
}

static void test_arrive_once_across_moves(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(frames); i++) {
		struct endpoint **from = &ends[frames[i].from], **to = &ends[!frames[i].from];
		struct link_frame f;

		assert_int_equal(
			endpoint_control_put(*from, frames[i].kind, 1, body, frames[i].len), 0);
		assert_true(endpoint_next_to_send(*from, &f)); /* and lost */
		move_guest();
		move_guest();
		assert_true(endpoint_control_next(*to, &f));
		assert_true(f.kind == frames[i].kind && f.arg == 1 && f.len == frames[i].len);
		assert_memory_equal(f.data, body, f.len);
		endpoint_control_done(*to);
		move_guest();
		assert_false(endpoint_control_next(*to, &f));
		assert_true(endpoint_control_is_finished(*from));
	}
}

static void test_totals(void **state)
{
	assert_int_equal(endpoint_put(ends[ENDPOINT_GUEST], LINK_OUT, body, 10), 0);
	exchange();
	endpoint_delivered(ends[ENDPOINT_DEPUTY], LINK_OUT, 4);
	move_guest();
	assert_int_equal(endpoint_put_total(ends[ENDPOINT_GUEST], LINK_OUT), 10);
	assert_int_equal(endpoint_delivered_total(ends[ENDPOINT_DEPUTY], LINK_OUT), 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_lengths, setup, teardown),
		cmocka_unit_test_setup_teardown(test_wrong_side_or_stream, setup, teardown),
		cmocka_unit_test_setup_teardown(test_arrive_once_across_moves, setup, teardown),
		cmocka_unit_test_setup_teardown(test_totals, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
