/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Four relays in one process, shared by the tests of relay/. Datagram socket pairs stand in for TUN
 * devices, and one queue of frames for the links. The event loop never runs, so time stands still
 * and a timer fires only when a test says so.
 */
#ifndef MOSIX_TEST_UNIT_RELAY_RELAY_WORLD_H
#define MOSIX_TEST_UNIT_RELAY_RELAY_WORLD_H

#include <math.h>
#include <poll.h>
#include <utlist.h>

#include "common/job_id.h"
#include "common/net/message.h"
#include "relay/half_closed.h"
#include "relay/privileged.h"
#include "relay/relay.h"
#include "test/unit/harness.h"

#define NODES 4
#define DEVICES_MAX 64
#define PACKET_MAX 256

/* Every home has this pool. */
#define POOL ((struct pool){0x0ad50000, 16})
#define JOB_A "10.213.0.2"
#define JOB_B "10.213.0.3"
#define JOB_C "10.213.0.4"
#define JOB_A6 "fd6d:6f73:6978::ad5:2"
#define JOB_B6 "fd6d:6f73:6978::ad5:3"
#define CLIENT "192.0.2.1"
#define CLIENT6 "2001:db8::1"

#define STATE(name) MOSIX__COPY_STATE__COPY_##name

struct frame_on_link {
	uint32_t from, to;
	enum frame_type type;
	size_t len;
	struct frame_on_link *prev, *next;
	uint8_t body[];
};

/* The guest of a copy, and the job's end of its device. */
struct guest {
	struct copy *copy;
	Mosix__RelayAttach attach;
	int device, relay_end;
};

static struct {
	struct ev_loop *loop;
	struct relay relay[NODES + 1];
	int gateway[NODES + 1]; /* the host's end */
	struct guest guests[DEVICES_MAX];
	size_t guest_count;
	int opened_gateway;

	struct frame_on_link *frames;
	unsigned int sent[NODES + 1][NODES + 1][FRAME_HINT + 1]; /* by sender, receiver and type */
	bool cut[NODES + 1][NODES + 1];
	Mosix__RelayUsage *report; /* the last one to a daemon */
	unsigned int idle_checks;
} world;

/* ------------------------------------------------------------------ replaced parts */

bool link_is_up(struct relay *r, uint32_t node)
{
	return node >= 1 && node <= NODES && node != r->self && !world.cut[r->self][node];
}

void link_send_packet(struct relay *r, uint32_t node, struct packet *p, uint32_t uid)
{
	link_send(r, node, FRAME_PACKET, &p->h, p->frame, p->len);
}

void link_send(struct relay *r, uint32_t node, enum frame_type type, const struct frame_header *h,
	       uint8_t *frame, size_t len)
{
	struct frame_on_link *f;

	frame_header_write(h, frame);
	if (!link_is_up(r, node))
		return;
	f = malloc(sizeof(*f) + len);
	assert_non_null(f);
	*f = (struct frame_on_link){.from = r->self, .to = node, .type = type, .len = len};
	memcpy(f->body, frame, len);
	DL_APPEND(world.frames, f);
	world.sent[r->self][node][type]++;
}

int wire_send_message(struct wire *w, uint16_t type, const ProtobufCMessage *m)
{
	assert_int_equal(type, MOSIX__MSG_TYPE__MSG_RELAY_USAGE);
	msg_free(world.report);
	world.report = msg_copy(m);
	return 0;
}

void relay_exit_if_idle(struct relay *r)
{
	world.idle_checks++;
}

void name_service_start(struct relay *r)
{
}

int privileged_open_gateway(void)
{
	return world.opened_gateway;
}

/* ------------------------------------------------------------------ events */

static inline void fire_timer(struct ev_timer *t)
{
	assert_true(ev_is_active(t));
	ev_invoke(world.loop, t, EV_TIMER);
}

static inline bool read_if_ready(struct ev_io *io)
{
	struct pollfd p = {.fd = io->fd, .events = POLLIN};

	if (!ev_is_active(io) || poll(&p, 1, 0) <= 0)
		return false;
	ev_invoke(world.loop, io, EV_READ);
	return true;
}

/* Lets the relays read all their devices. The frames that result stay on the links. */
static inline void read_devices(void)
{
	for (struct relay *r = world.relay + 1; r <= world.relay + NODES; r++) {
		while (read_if_ready(&r->gateway))
			;
		for (struct copy *c = r->copies; c; c = c->next)
			while (read_if_ready(&c->device))
				;
	}
}

/* Delivers the oldest frame on a link; 0 stands for any node. Returns false if there is none. */
static inline bool carry_frame(uint32_t from, uint32_t to)
{
	struct frame_on_link *f = world.frames;
	struct chan_frame frame;

	while (f && ((from && f->from != from) || (to && f->to != to)))
		f = f->next;
	if (!f)
		return false;
	DL_DELETE(world.frames, f);
	frame = (struct chan_frame){.type = f->type, .body = f->body, .len = f->len};
	assert_int_equal(forward_frame(&world.relay[f->to], f->from, &frame), 0);
	free(f);
	return true;
}

/* Takes every packet as far as it goes. */
static inline void settle(void)
{
	read_devices();
	for (int i = 0; carry_frame(0, 0); i++)
		assert_true(i < 10000);
}

/* ------------------------------------------------------------------ packets */

static inline struct in6_addr ip_address(const char *text)
{
	struct in6_addr a;
	struct in_addr v4;

	if (inet_pton(AF_INET, text, &v4) == 1)
		return address_mapped(&v4);
	assert_int_equal(inet_pton(AF_INET6, text, &a), 1);
	return a;
}

static inline uint32_t job_number(const char *address)
{
	const struct in6_addr a = ip_address(address);

	return job_address_of(&a);
}

/* Returns a TCP segment whose sequence number identifies it. Both ends use the same port. */
static inline struct ip_packet segment(const char *from, const char *to, uint16_t port,
				       uint32_t seq)
{
	return (struct ip_packet){
		.flow = {ip_address(to), ip_address(from), htons(port), htons(port)},
		.protocol = IPPROTO_TCP,
		.flags = TH_ACK,
		.seq = seq,
	};
}

static inline void put_packet(int device, struct ip_packet p)
{
	uint8_t buf[PACKET_MAX] = {0};
	const size_t len = TUN_HEADER + ip_packet_write(&p, buf + TUN_HEADER);

	assert_int_equal(write(device, buf, len), len);
}

static inline void send_packet(int device, struct ip_packet p)
{
	put_packet(device, p);
	settle();
}

static inline void send_segment(int device, const char *from, const char *to, uint32_t seq)
{
	send_packet(device, segment(from, to, 80, seq));
}

static inline bool take_packet(int device, struct ip_packet *ret)
{
	static uint8_t buf[PACKET_MAX];
	const ssize_t n = read(device, buf, sizeof(buf));

	return n > 0 && ip_packet_read(buf + TUN_HEADER, n - TUN_HEADER, ret);
}

/* Empties a device, and returns the sequence numbers of its packets, such as "1 2 3". */
static inline const char *received(int device)
{
	static char text[4096];
	struct ip_packet p;
	int len = 0;

	text[0] = '\0';
	while (take_packet(device, &p))
		len += sprintf(text + len, "%s%u", len ? " " : "", p.seq);
	return text;
}

#define assert_received(device, numbers) assert_string_equal(received(device), numbers)

static inline void assert_devices_empty(void)
{
	for (uint32_t node = 1; node <= NODES; node++)
		assert_received(world.gateway[node], "");
	for (size_t i = 0; i < world.guest_count; i++)
		assert_received(world.guests[i].device, "");
}

/* ------------------------------------------------------------------ daemons and guests */

static inline void make_device(int *ret_outer, int *ret_inner)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds), 0);
	*ret_outer = fds[0];
	*ret_inner = fds[1];
}

/* Tells the relay of @home where a job runs; node 0 means that the job has ended. */
static inline void set_route(uint32_t home, const char *address, uint32_t node, bool replica)
{
	Mosix__RelayRoute m = MOSIX__RELAY_ROUTE__INIT;

	m.address = job_number(address);
	m.node = node;
	m.replica = replica;
	route_update(&world.relay[home], &m);
}

static inline void set_state(struct guest *g, Mosix__CopyState state)
{
	g->attach.state = state;
	copy_update(g->copy, &g->attach, state == STATE(ARRIVING) ? -1 : dup(g->relay_end));
}

static inline struct guest *arrive(uint32_t home, const char *address, uint32_t node, uint32_t gen,
				   uint32_t source)
{
	struct guest *g = &world.guests[world.guest_count++];

	assert_true(world.guest_count <= DEVICES_MAX);
	mosix__relay_attach__init(&g->attach);
	g->attach.address = job_number(address);
	g->attach.job = jobid_make(home, g->attach.address - POOL.base);
	g->attach.gen = gen;
	g->attach.prefix = POOL.prefix;
	g->attach.other = source;
	g->copy = copy_new(&world.relay[node], &g->attach);
	assert_non_null(g->copy);
	make_device(&g->device, &g->relay_end);
	set_state(g, STATE(ARRIVING));
	return g;
}

static inline struct guest *start_job(uint32_t home, const char *address, uint32_t node)
{
	struct guest *g = arrive(home, address, node, 1, 0);

	set_route(home, address, node, false);
	set_state(g, STATE(RUNNING));
	return g;
}

static inline struct guest *prepare_move(const struct guest *g, const char *address, uint32_t node)
{
	return arrive(jobid_home(g->attach.job), address, node, g->attach.gen + 1,
		      g->copy->relay->self);
}

/* Ends a copy, which keeps the connection @closing unless that is NULL. */
static inline void leave(struct guest *g, uint32_t destination, struct flow *closing)
{
	g->attach.other = destination;
	g->attach.closing = (ProtobufCBinaryData){closing ? sizeof(*closing) : 0, (void *)closing};
	set_state(g, STATE(LEFT));
}

/* Moves a job without traffic, and returns its new guest. */
static inline struct guest *move_job(struct guest *g, const char *address, uint32_t node,
				     struct flow *closing)
{
	struct guest *next = prepare_move(g, address, node);

	set_state(g, STATE(HELD));
	set_state(g, STATE(MUTED));
	set_route(jobid_home(g->attach.job), address, node, false);
	leave(g, node, closing);
	set_state(next, STATE(RUNNING));
	settle();
	return next;
}

/* Closes the guest's connection and lets the copy's timer fire, if the copy is still there. */
static inline void end_guest(struct copy *c)
{
	const bool lingers = c->state == STATE(RUNNING) || c->state == STATE(LEFT);

	copy_lose_guest(c);
	if (lingers)
		fire_timer(&c->timer);
}

/* ------------------------------------------------------------------ setup */

static inline int world_setup(void **state)
{
	static struct wire daemon;

	memset(&world, 0, sizeof(world));
	world.loop = ev_loop_new(EVFLAG_AUTO);
	for (uint32_t node = 1; node <= NODES; node++) {
		struct relay *r = &world.relay[node];

		r->loop = world.loop;
		r->self = node;
		r->daemon = &daemon;
		ev_io_set(&r->gateway, -1, EV_READ);
		routes_init(r);
		usage_init(r);
		make_device(&world.gateway[node], &world.opened_gateway);
		forward_open_gateway(r, POOL);
	}
	return 0;
}

static inline void relay_done(struct relay *r)
{
	struct route *to, *next;

	while (r->copies) {
		closing_expire(&r->copies->closing, HUGE_VAL);
		end_guest(r->copies);
	}
	HASH_ITER (hh, r->routes, to, next) {
		HASH_DEL(r->routes, to);
		free(to);
	}
	half_closed_clear(r);
	close(r->gateway.fd);
}

static inline int world_teardown(void **state)
{
	struct frame_on_link *f, *next;

	for (uint32_t node = 1; node <= NODES; node++) {
		relay_done(&world.relay[node]);
		close(world.gateway[node]);
	}
	for (size_t i = 0; i < world.guest_count; i++) {
		close(world.guests[i].device);
		close(world.guests[i].relay_end);
	}
	DL_FOREACH_SAFE (world.frames, f, next)
		free(f);
	msg_free(world.report);
	ev_loop_destroy(world.loop);
	return 0;
}

#define world_test(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)

#endif
