/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the job link between two endpoints, over paths that are cut at any byte and while the guest
 * moves. Every byte and control message must arrive once and in order.
 */
#include <errno.h>
#include <limits.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <cmocka.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "job/link/endpoint.h"
#include "job/link/fifo.h"

#define WIRE_MAX (8u << 20)
#define FRAME_HEAD (LINK_REF + LINK_HEADER)

static const unsigned int streams[] = {LINK_IN,      LINK_OUT,   LINK_ERR,           LINK_TTY_IN,
				       LINK_TTY_OUT, LINK_EXTRA, LINK_STREAM_END - 1};

/* One direction of a path: packed frames, each behind its u32 length. */
struct wire {
	struct fifo bytes;
};

struct world {
	uint64_t random;
	struct endpoint *ep[2]; /* by enum endpoint_side */
	struct wire wire[2];    /* the bytes that each side has sent */
	bool up;
	bool frozen; /* the guest must not deliver: its state is in transit */
	uint8_t *blob;
	size_t blob_len;
	size_t stream_count; /* the first of streams[] */
	uint64_t put[LINK_STREAM_END], got[LINK_STREAM_END], want[LINK_STREAM_END];
	unsigned int signals_put, signals_got, stops_put, stops_got;
	unsigned int cuts, moves, aborts;
};

static uint32_t rnd(struct world *w, uint32_t limit)
{
	w->random ^= w->random << 13;
	w->random ^= w->random >> 7;
	w->random ^= w->random << 17;
	return (uint32_t)(w->random >> 32) % limit;
}

static uint8_t content(unsigned int stream, uint64_t at)
{
	return (uint8_t)((at * 2654435761u + stream * 97u) >> 9);
}

static enum endpoint_side sender_side(unsigned int stream)
{
	return link_is_input(stream) ? ENDPOINT_DEPUTY : ENDPOINT_GUEST;
}

static void wire_send(struct wire *w, const struct link_frame *f)
{
	uint8_t head[4 + FRAME_HEAD];
	uint32_t len = (uint32_t)FRAME_HEAD + f->len;

	memcpy(head, &len, 4);
	link_frame_pack(7, 1, f, head + 4);
	assert_int_equal(fifo_put(&w->bytes, head, sizeof(head), WIRE_MAX), 0);
	assert_int_equal(fifo_put(&w->bytes, f->data, f->len, WIRE_MAX), 0);
}

/* Delivers the first complete frame. Returns false if there is none. */
static bool wire_deliver(struct wire *w, struct endpoint *to)
{
	struct link_frame f;
	uint64_t job;
	uint32_t len, gen;

	if (w->bytes.len < 4)
		return false;
	memcpy(&len, fifo_data(&w->bytes), 4);
	if (w->bytes.len < 4 + len)
		return false;
	assert_int_equal(link_frame_unpack(fifo_data(&w->bytes) + 4, len, &job, &gen, &f), 0);
	assert_int_equal(endpoint_receive(to, &f), 0);
	fifo_drop(&w->bytes, 4 + len);
	return true;
}

/* Breaks the path. A random part of the bytes in flight still arrives. */
static void path_cut(struct world *w)
{
	for (unsigned int side = 0; side < 2; side++) {
		struct fifo *b = &w->wire[side].bytes;

		if (b->len)
			b->len = rnd(w, (uint32_t)b->len + 1);
		while (wire_deliver(&w->wire[side], w->ep[!side]))
			;
		fifo_clear(b);
		endpoint_path_down(w->ep[side]);
	}
	w->up = false;
	w->cuts++;
}

static void path_up(struct world *w)
{
	endpoint_path_up(w->ep[0]);
	endpoint_path_up(w->ep[1]);
	w->up = true;
}

static void produce(struct world *w, unsigned int stream)
{
	struct endpoint *ep = w->ep[sender_side(stream)];
	size_t n = endpoint_space(ep, stream), left = w->want[stream] - w->put[stream];
	uint8_t buf[4096];

	if (sender_side(stream) == ENDPOINT_GUEST && w->frozen)
		return;
	n = n < left ? n : left;
	n = n < sizeof(buf) ? n : sizeof(buf);
	if (n)
		n = 1 + rnd(w, (uint32_t)n);
	for (size_t i = 0; i < n; i++)
		buf[i] = content(stream, w->put[stream] + i);
	if (n)
		assert_int_equal(endpoint_put(ep, stream, buf, n), 0);
	w->put[stream] += n;
	if (w->put[stream] == w->want[stream])
		endpoint_put_eof(ep, stream);
}

static void consume(struct world *w, unsigned int stream)
{
	enum endpoint_side side = !sender_side(stream);
	const uint8_t *data;
	size_t n;

	if (side == ENDPOINT_GUEST && w->frozen)
		return;
	n = endpoint_pending(w->ep[side], stream, &data);
	if (n) {
		n = 1 + rnd(w, (uint32_t)n);
		for (size_t i = 0; i < n; i++)
			if (data[i] != content(stream, w->got[stream] + i))
				fail_msg("stream %u differs at %llu", stream,
					 (unsigned long long)w->got[stream] + i);
		w->got[stream] += n;
		endpoint_delivered(w->ep[side], stream, n);
	}
	if (endpoint_is_at_end(w->ep[side], stream)) {
		assert_int_equal(w->got[stream], w->want[stream]);
		endpoint_end_delivered(w->ep[side], stream);
	}
}

static void control(struct world *w)
{
	struct link_frame f;

	if (rnd(w, 4) == 0 && w->signals_put < 500 &&
	    endpoint_control_put(w->ep[ENDPOINT_DEPUTY], LINK_SIGNAL,
				 (uint16_t)(1 + w->signals_put % 64), NULL, 0) == 0)
		w->signals_put++;
	if (!w->frozen && rnd(w, 4) == 0 && w->stops_put < 500 &&
	    endpoint_control_put(w->ep[ENDPOINT_GUEST], LINK_STOPPED,
				 (uint16_t)(1 + w->stops_put % 64), NULL, 0) == 0)
		w->stops_put++;
	if (!w->frozen && endpoint_control_next(w->ep[ENDPOINT_GUEST], &f)) {
		assert_int_equal(f.kind, LINK_SIGNAL);
		assert_int_equal(f.arg, 1 + w->signals_got++ % 64);
		endpoint_control_done(w->ep[ENDPOINT_GUEST]);
	}
	if (endpoint_control_next(w->ep[ENDPOINT_DEPUTY], &f)) {
		assert_int_equal(f.kind, LINK_STOPPED);
		assert_int_equal(f.arg, 1 + w->stops_got++ % 64);
		endpoint_control_done(w->ep[ENDPOINT_DEPUTY]);
	}
}

static void move_begin(struct world *w)
{
	assert_int_equal(endpoint_pack(w->ep[ENDPOINT_GUEST], &w->blob, &w->blob_len), 0);
	w->frozen = true;
}

static void move_end(struct world *w, bool commit)
{
	if (commit) {
		if (w->up)
			path_cut(w);
		endpoint_free(w->ep[ENDPOINT_GUEST]);
		assert_int_equal(endpoint_unpack(&w->ep[ENDPOINT_GUEST], w->blob, w->blob_len), 0);
		w->moves++;
	} else {
		w->aborts++;
	}
	free(w->blob);
	w->blob = NULL;
	w->frozen = false;
}

static void transmit(struct world *w)
{
	struct link_frame f;

	for (unsigned int side = 0; side < 2; side++) {
		for (uint32_t n = rnd(w, 5); n; n--)
			if (endpoint_next_to_send(w->ep[side], &f))
				wire_send(&w->wire[side], &f);
		for (uint32_t n = rnd(w, 5); n; n--)
			(void)wire_deliver(&w->wire[side], w->ep[!side]);
	}
}

static bool all_done(const struct world *w)
{
	for (size_t i = 0; i < w->stream_count; i++)
		if (!endpoint_is_finished(w->ep[sender_side(streams[i])], streams[i]))
			return false;
	return endpoint_control_is_finished(w->ep[0]) && endpoint_control_is_finished(w->ep[1]);
}

static void world_step(struct world *w, uint32_t trouble)
{
	for (size_t i = 0; i < w->stream_count; i++) {
		if (rnd(w, 2))
			produce(w, streams[i]);
		if (rnd(w, 2))
			consume(w, streams[i]);
	}
	control(w);
	if (!w->up && rnd(w, 4) == 0)
		path_up(w);
	transmit(w);
	if (w->up && rnd(w, trouble) == 0)
		path_cut(w);
	/* One end sees a new path while the other still uses the old one. */
	if (w->up && rnd(w, trouble) == 0)
		endpoint_path_up(w->ep[rnd(w, 2)]);
	if (rnd(w, trouble) == 0) {
		if (w->frozen)
			move_end(w, rnd(w, 3) != 0);
		else
			move_begin(w);
	}
}

static void world_run(uint64_t seed, uint32_t trouble, uint32_t bytes)
{
	struct world w = {.random = seed * 0x9e3779b97f4a7c15u + 1};
	unsigned int steps = 0;

	assert_int_equal(endpoint_new(&w.ep[0], ENDPOINT_DEPUTY), 0);
	assert_int_equal(endpoint_new(&w.ep[1], ENDPOINT_GUEST), 0);
	w.stream_count = seed % 4 ? LINK_STREAMS : ARRAY_SIZE(streams);
	for (size_t i = 0; i < w.stream_count; i++) {
		endpoint_add_stream(w.ep[0], streams[i]);
		endpoint_add_stream(w.ep[1], streams[i]);
		w.want[streams[i]] = rnd(&w, bytes);
	}
	while (!all_done(&w) || w.frozen) {
		world_step(&w, trouble);
		if (++steps > 5000000)
			fail_msg("seed %llu does not come to an end", (unsigned long long)seed);
	}
	for (unsigned int s = 0; s < LINK_STREAM_END; s++)
		assert_int_equal(w.got[s], w.want[s]);
	assert_int_equal(w.signals_got, w.signals_put);
	assert_int_equal(w.stops_got, w.stops_put);
	for (unsigned int side = 0; side < 2; side++) {
		endpoint_free(w.ep[side]);
		fifo_clear(&w.wire[side].bytes);
	}
}

static void test_cuts_and_moves(void **state)
{
	for (uint64_t seed = 1; seed <= 150; seed++)
		world_run(seed, 20 + (uint32_t)seed * 3, 1u << 18);
}

static void test_without_faults(void **state)
{
	for (uint64_t seed = 1; seed <= 5; seed++)
		world_run(seed, 1u << 30, 1u << 21);
}

/* Exchanges frames until neither end has any to send. */
static void exchange(struct endpoint *a, struct endpoint *b)
{
	struct link_frame f;
	bool more = true;

	while (more) {
		more = false;
		while (endpoint_next_to_send(a, &f)) {
			assert_int_equal(endpoint_receive(b, &f), 0);
			more = true;
		}
		while (endpoint_next_to_send(b, &f)) {
			assert_int_equal(endpoint_receive(a, &f), 0);
			more = true;
		}
	}
}

struct pair {
	struct endpoint *deputy, *guest;
};

static int pair_setup(void **state)
{
	struct pair *p = calloc(1, sizeof(*p));

	*state = p;
	if (!p || endpoint_new(&p->deputy, ENDPOINT_DEPUTY) < 0 ||
	    endpoint_new(&p->guest, ENDPOINT_GUEST) < 0)
		return -1;
	endpoint_path_up(p->deputy);
	endpoint_path_up(p->guest);
	exchange(p->deputy, p->guest);
	return endpoint_is_synced(p->deputy) && endpoint_is_synced(p->guest) ? 0 : -1;
}

static int pair_teardown(void **state)
{
	struct pair *p = *state;

	endpoint_free(p->deputy);
	endpoint_free(p->guest);
	free(p);
	return 0;
}

static void test_window(void **state)
{
	static const uint8_t zeros[LINK_WINDOW * 2];
	struct pair *p = *state;
	const uint8_t *data;

	assert_int_equal(endpoint_space(p->guest, LINK_OUT), LINK_WINDOW);
	assert_int_equal(endpoint_put(p->guest, LINK_OUT, zeros, sizeof(zeros)), 0);
	assert_int_equal(endpoint_space(p->guest, LINK_OUT), 0);
	exchange(p->guest, p->deputy);
	assert_int_equal(endpoint_pending(p->deputy, LINK_OUT, &data), LINK_WINDOW);
	endpoint_delivered(p->deputy, LINK_OUT, PIPE_BUF);
	exchange(p->guest, p->deputy);
	assert_int_equal(endpoint_pending(p->deputy, LINK_OUT, &data), LINK_WINDOW);
	assert_int_equal(endpoint_put(p->guest, LINK_OUT, zeros, ENDPOINT_STREAM_MAX), -ENOBUFS);
}

static uint64_t taken_after_byte(struct pair *p)
{
	endpoint_delivered(p->guest, LINK_IN, 1);
	exchange(p->guest, p->deputy);
	return endpoint_taken(p->deputy, LINK_IN);
}

static void test_held_acks(void **state)
{
	struct pair *p = *state;

	assert_int_equal(endpoint_put(p->deputy, LINK_IN, "hello", 5), 0);
	exchange(p->guest, p->deputy);
	endpoint_hold_acks(p->guest, LINK_IN, true);
	assert_int_equal(taken_after_byte(p), 0);
	assert_int_equal(endpoint_put(p->guest, LINK_OUT, "x", 1), 0);
	assert_int_equal(taken_after_byte(p), 2);
	endpoint_put_eof(p->guest, LINK_OUT);
	assert_int_equal(taken_after_byte(p), 3);
	assert_int_equal(taken_after_byte(p), 3);
	endpoint_hold_acks(p->guest, LINK_IN, false);
	assert_int_equal(taken_after_byte(p), 5);
}

static void test_broken_survives_a_cut(void **state)
{
	struct pair *p = *state;
	struct link_frame f;
	const uint8_t *data;

	assert_int_equal(endpoint_put(p->guest, LINK_OUT, "hello", 5), 0);
	exchange(p->guest, p->deputy);
	assert_int_equal(endpoint_pending(p->deputy, LINK_OUT, &data), 5);
	endpoint_break(p->deputy, LINK_OUT);
	/* The frame is sent, but the path is cut before it arrives. */
	assert_true(endpoint_next_to_send(p->deputy, &f));
	assert_int_equal(f.kind, LINK_BROKEN);
	endpoint_path_down(p->deputy);
	endpoint_path_down(p->guest);
	assert_int_equal(endpoint_put(p->guest, LINK_OUT, "more", 4), 0);
	endpoint_put_eof(p->guest, LINK_OUT);
	assert_false(endpoint_is_finished(p->guest, LINK_OUT));
	endpoint_path_up(p->deputy);
	endpoint_path_up(p->guest);
	exchange(p->guest, p->deputy);
	assert_true(endpoint_is_broken(p->guest, LINK_OUT));
	assert_true(endpoint_is_finished(p->guest, LINK_OUT));
	assert_true(endpoint_is_break_acked(p->deputy, LINK_OUT));
	assert_true(endpoint_is_closed(p->deputy, LINK_OUT));
	assert_false(endpoint_is_at_end(p->deputy, LINK_OUT));
}

static void test_broken_survives_a_move(void **state)
{
	struct pair *p = *state;
	_cleanup_free_ uint8_t *blob = nullptr;
	size_t len;

	assert_int_equal(endpoint_pack(p->guest, &blob, &len), 0);
	endpoint_break(p->deputy, LINK_OUT);
	exchange(p->guest, p->deputy);
	assert_true(endpoint_is_break_acked(p->deputy, LINK_OUT));
	endpoint_free(p->guest);
	assert_int_equal(endpoint_unpack(&p->guest, blob, len), 0);
	endpoint_path_up(p->deputy);
	endpoint_path_up(p->guest);
	exchange(p->guest, p->deputy);
	assert_true(endpoint_is_broken(p->guest, LINK_OUT));
}

static void test_control_follows_data(void **state)
{
	static const enum link_kind kinds[] = {LINK_DATA, LINK_EOF, LINK_SIGNAL, LINK_DATA};
	struct pair *p = *state;
	struct link_frame f;

	assert_int_equal(endpoint_control_put(p->deputy, LINK_SIGNAL, 10, NULL, 0), 0);
	assert_int_equal(endpoint_put(p->deputy, LINK_TTY_IN, "key", 3), 0);
	assert_int_equal(endpoint_put(p->deputy, LINK_IN, "input", 5), 0);
	endpoint_put_eof(p->deputy, LINK_IN);
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		assert_true(endpoint_next_to_send(p->deputy, &f));
		assert_int_equal(f.kind, kinds[i]);
	}
	assert_int_equal(f.stream, LINK_TTY_IN);
}

static void test_end_follows_other_streams(void **state)
{
	static const uint8_t data[2 * LINK_DATA_MAX];
	struct pair *p = *state;
	struct link_frame f;
	size_t before = 0;

	endpoint_put_eof(p->guest, LINK_OUT);
	assert_true(endpoint_has_new_event(p->guest));
	assert_int_equal(endpoint_put(p->guest, LINK_ERR, data, sizeof(data)), 0);
	while (endpoint_next_to_send(p->guest, &f) && f.kind == LINK_DATA)
		before += f.len;
	assert_int_equal(f.kind, LINK_EOF);
	assert_int_equal(before, sizeof(data));
	assert_false(endpoint_has_new_event(p->guest));
}

/* Passes one frame of the guest, and returns how many bytes the deputy may then write. */
static size_t pass_frame(struct pair *p)
{
	const uint8_t *data;
	struct link_frame f;

	assert_true(endpoint_next_to_send(p->guest, &f));
	assert_int_equal(endpoint_receive(p->deputy, &f), 0);
	return endpoint_pending(p->deputy, LINK_ERR, &data);
}

static void test_writes_stay_whole(void **state)
{
	static const uint8_t data[LINK_DATA_MAX + 1];
	struct pair *p = *state;
	struct link_frame f;

	assert_int_equal(endpoint_put_write(p->guest, LINK_ERR, data, sizeof(data)), 0);
	assert_int_equal(pass_frame(p), 0);
	assert_int_equal(pass_frame(p), sizeof(data));
	assert_int_equal(endpoint_put_write(p->guest, LINK_ERR, data, 1), 0);
	assert_false(endpoint_next_to_send(p->guest, &f));
	assert_int_equal(endpoint_put(p->guest, LINK_OUT, data, 1), 0);
	assert_int_equal(pass_frame(p), sizeof(data) + 1);

	assert_int_equal(endpoint_put(p->guest, LINK_ERR, data, 5), 0);
	exchange(p->guest, p->deputy);
	assert_false(endpoint_is_collected(p->deputy, LINK_ERR));
	endpoint_delivered(p->deputy, LINK_ERR, sizeof(data) + 1);
	assert_true(endpoint_is_collected(p->deputy, LINK_ERR));
}

static void test_window_size_is_the_latest(void **state)
{
	struct pair *p = *state;
	struct winsize ws = {.ws_row = 1}, got;
	struct link_frame f;

	for (ws.ws_row = 1; ws.ws_row <= 200; ws.ws_row++)
		assert_int_equal(endpoint_control_put(p->deputy, LINK_WINSIZE, 0, &ws, sizeof(ws)),
				 0);
	exchange(p->deputy, p->guest);
	assert_true(endpoint_control_next(p->guest, &f));
	memcpy(&got, f.data, sizeof(got));
	assert_int_equal(got.ws_row, 200);
	endpoint_control_done(p->guest);
	assert_false(endpoint_control_next(p->guest, &f));
	exchange(p->deputy, p->guest);
	assert_true(endpoint_control_is_finished(p->deputy));
}

/* A restarted daemon may give one end a new path before the other end has lost the old one. */
static void test_one_sided_new_path(void **state)
{
	struct pair *p = *state;
	struct link_frame f;
	const uint8_t *data;

	assert_int_equal(endpoint_put(p->deputy, LINK_IN, "abc", 3), 0);
	assert_true(endpoint_next_to_send(p->deputy, &f)); /* lost */
	endpoint_path_up(p->guest);
	exchange(p->guest, p->deputy);
	assert_true(endpoint_is_synced(p->guest));
	assert_int_equal(endpoint_pending(p->guest, LINK_IN, &data), 3);
}

static void test_refuses_invalid_frames(void **state)
{
	struct pair *p = *state;
	struct link_frame bad[] = {
		{.kind = LINK_DATA, .stream = LINK_IN, .data = (const uint8_t *)"x", .len = 1},
		{.kind = LINK_DATA,
		 .stream = LINK_OUT,
		 .seq = 1,
		 .data = (const uint8_t *)"x",
		 .len = 1},
		{.kind = LINK_EOF, .stream = LINK_OUT, .seq = 9},
		{.kind = LINK_ACK, .stream = LINK_IN, .seq = 1},
		{.kind = LINK_ACK, .stream = LINK_IN, .arg = LINK_ACK_EOF},
		{.kind = LINK_ACK, .stream = LINK_CONTROL, .seq = 1},
		{.kind = LINK_SIGNAL, .arg = SIGTERM, .seq = 1},
		{.kind = LINK_STOPPED, .arg = 65, .seq = 1},
		{.kind = LINK_STOPPED, .arg = SIGSTOP, .seq = 2},
		{.kind = LINK_BROKEN, .stream = LINK_OUT},
		{.kind = LINK_HELLO, .len = 3},
		{.kind = LINK_EOF, .stream = LINK_CONTROL},
		{.kind = LINK_EOF, .stream = LINK_EXTRA + 1},
	};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_int_equal(endpoint_receive(p->deputy, &bad[i]), -EPROTO);
}

/* Unpacking a damaged state either fails or yields a usable endpoint. */
static void test_first_input(void **state)
{
	_cleanup_(endpoint_freep) struct endpoint *deputy = NULL, *guest = NULL;
	static const uint8_t input[LINK_WINDOW];
	struct packer p = {0};
	const uint8_t *data;

	assert_int_equal(endpoint_new(&deputy, ENDPOINT_DEPUTY), 0);
	assert_int_equal(endpoint_new(&guest, ENDPOINT_GUEST), 0);
	assert_int_equal(endpoint_put(deputy, LINK_IN, input, sizeof(input)), 0);
	endpoint_put_eof(deputy, LINK_IN);
	endpoint_pack_input(deputy, &p);
	assert_in_range(p.len, 1, LINK_FIRST_INPUT_MAX);
	assert_int_equal(
		endpoint_unpack_input(guest, &(struct unpacker){.data = p.data, .len = p.len - 1}),
		-EPROTO);
	assert_int_equal(
		endpoint_unpack_input(guest, &(struct unpacker){.data = p.data, .len = p.len}), 0);
	assert_int_equal(endpoint_pending(guest, LINK_IN, &data), 65536);
	p.data[0] = LINK_OUT;
	assert_int_equal(
		endpoint_unpack_input(guest, &(struct unpacker){.data = p.data, .len = p.len}),
		-EPROTO);
	free(p.data);
	endpoint_path_up(deputy);
	endpoint_path_up(guest);
	exchange(deputy, guest);
	assert_int_equal(endpoint_pending(guest, LINK_IN, &data), sizeof(input));
}

static void test_damaged_state(void **state)
{
	struct pair *p = *state;
	_cleanup_free_ uint8_t *good = NULL;
	struct world w = {.random = 42};
	struct winsize ws = {0};
	size_t len;

	assert_int_equal(endpoint_put(p->guest, LINK_OUT, "some output", 11), 0);
	assert_int_equal(endpoint_put(p->deputy, LINK_IN, "some input", 10), 0);
	assert_int_equal(endpoint_control_put(p->deputy, LINK_WINSIZE, 0, &ws, sizeof(ws)), 0);
	exchange(p->deputy, p->guest);
	assert_int_equal(endpoint_pack(p->guest, &good, &len), 0);
	for (size_t cut = 0; cut < len; cut++) {
		struct endpoint *ep = NULL;

		assert_int_equal(endpoint_unpack(&ep, good, cut), -EPROTO);
	}
	for (unsigned int i = 0; i < 20000; i++) {
		_cleanup_(endpoint_freep) struct endpoint *ep = NULL;
		_cleanup_free_ uint8_t *bad = malloc(len);
		struct link_frame f;

		assert_non_null(bad);
		memcpy(bad, good, len);
		for (uint32_t n = 1 + rnd(&w, 3); n; n--)
			bad[rnd(&w, (uint32_t)len)] = (uint8_t)rnd(&w, 256);
		if (endpoint_unpack(&ep, bad, len) < 0)
			continue;
		endpoint_path_up(ep);
		while (endpoint_next_to_send(ep, &f))
			;
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_without_faults),
		cmocka_unit_test(test_cuts_and_moves),
		cmocka_unit_test(test_first_input),
		cmocka_unit_test_setup_teardown(test_window, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(test_writes_stay_whole, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(test_held_acks, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(test_broken_survives_a_cut, pair_setup,
						pair_teardown),
		cmocka_unit_test_setup_teardown(test_broken_survives_a_move, pair_setup,
						pair_teardown),
		cmocka_unit_test_setup_teardown(test_window_size_is_the_latest, pair_setup,
						pair_teardown),
		cmocka_unit_test_setup_teardown(test_control_follows_data, pair_setup,
						pair_teardown),
		cmocka_unit_test_setup_teardown(test_end_follows_other_streams, pair_setup,
						pair_teardown),
		cmocka_unit_test_setup_teardown(test_one_sided_new_path, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(test_refuses_invalid_frames, pair_setup,
						pair_teardown),
		cmocka_unit_test_setup_teardown(test_damaged_state, pair_setup, pair_teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
