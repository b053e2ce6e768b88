/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the handling of frames from other relays. The input is a series of frames, each after
 * three bytes: type, sending node and length. Node 1 gets them while it has copies in every state.
 * All frames that it sends in turn must be well-formed, and it must free all that it has held.
 */
#include "test/fuzz/fuzz.h"

#include <errno.h>
#include <math.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "relay/half_closed.h"
#include "relay/relay.h"

#define POOL ((struct pool){0x0ad50000, 16})
#define FIRST_JOB (POOL.base + 2)
#define STATES (MOSIX__COPY_STATE__COPY_LEFT + 1)
#define PREFIX 3

bool link_is_up(struct relay *r, uint32_t node)
{
	return node && node != r->self;
}

void link_send_packet(struct relay *r, uint32_t node, struct packet *p, uint32_t uid)
{
	link_send(r, node, FRAME_PACKET, &p->h, p->frame, p->len);
}

void link_send(struct relay *r, uint32_t node, enum frame_type type, const struct frame_header *h,
	       uint8_t *frame, size_t len)
{
	struct packet p = {.frame = frame, .len = len};

	fuzz_check(len >= FRAME_HEADER);
	frame_header_write(h, frame);
	if (type == FRAME_PACKET || type == FRAME_HELD_PACKET)
		fuzz_check(packet_parse(&p));
	if (type == FRAME_HANDOVER)
		fuzz_check((len - FRAME_HEADER) % sizeof(struct closing_record) == 0);
}

void relay_exit_if_idle(struct relay *r)
{
}

/* The copies have no devices, so the relay counts their input as dropped. */
static void add_copy(struct relay *r, uint32_t home, uint32_t state)
{
	Mosix__RelayAttach m = MOSIX__RELAY_ATTACH__INIT;
	struct copy *c;

	m.job = jobid_make(home, state + 1);
	m.gen = 2;
	m.address = FIRST_JOB + state;
	m.prefix = POOL.prefix;
	m.state = (Mosix__CopyState)state;
	m.other = 3;
	c = copy_new(r, &m);
	fuzz_check(c);
	copy_update(c, &m, -1);
}

/* Homes 1 and 2 have a job here in each state. Of node 1's others, one is away and one has ended.
 */
static void set_up(struct relay *r)
{
	Mosix__RelayRoute m = MOSIX__RELAY_ROUTE__INIT;

	ev_io_set(&r->gateway, -1, EV_READ);
	routes_init(r);
	usage_init(r);
	for (uint32_t i = 0; i < 2 * STATES; i++)
		add_copy(r, 1 + i / STATES, i % STATES);
	for (uint32_t i = 0; i < STATES + 2; i++) {
		m.address = FIRST_JOB + i;
		m.node = i < STATES ? 1 : 2;
		m.replica = i % 2 == 1;
		route_update(r, &m);
	}
	m.node = 0;
	route_update(r, &m);
}

/* Lets every copy hand over to node 3, and frees all. */
static void tear_down(struct relay *r)
{
	Mosix__RelayAttach m = MOSIX__RELAY_ATTACH__INIT;
	struct route *to, *next;

	m.state = MOSIX__COPY_STATE__COPY_LEFT;
	m.other = 3;
	while (r->copies) {
		struct copy *c = r->copies;

		copy_update(c, &m, -1);
		closing_expire(&c->closing, HUGE_VAL);
		copy_lose_guest(c);
		ev_invoke(r->loop, &c->timer, EV_TIMER);
	}
	HASH_ITER (hh, r->routes, to, next) {
		HASH_DEL(r->routes, to);
		free(to);
	}
	half_closed_clear(r);
	ev_timer_stop(r->loop, &r->reminder_timer);
	ev_timer_stop(r->loop, &r->routes_timer);
	ev_timer_stop(r->loop, &r->usage_timer);
}

static void take_frame(struct relay *r, const uint8_t *data)
{
	_cleanup_free_ uint8_t *body = malloc(data[2] ? data[2] : 1);
	const struct chan_frame f = {.type = data[0], .body = body, .len = data[2]};
	int result;

	fuzz_check(body);
	memcpy(body, data + PREFIX, f.len);
	/* A link never comes from node 0 or from the relay's own node. */
	result = forward_frame(r, data[1] < 2 ? 2 : data[1], &f);
	fuzz_check(result == -EPROTO || (result == 0 && f.len >= FRAME_HEADER));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct relay r = {.loop = ev_default_loop(0), .self = 1, .pool = POOL};

	set_up(&r);
	for (size_t at = 0; at + PREFIX <= size && at + PREFIX + data[at + 2] <= size;
	     at += PREFIX + (size_t)data[at + 2])
		take_frame(&r, data + at);
	tear_down(&r);
	return 0;
}
