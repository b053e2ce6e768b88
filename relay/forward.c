/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the next hop of each packet. Home knows where its jobs run, so a node that knows no
 * better sends a packet there. When home passes a packet on between two other nodes, it gives the
 * sender a hint, and later packets go directly. A stale hint does no harm: the packet bounces to
 * home, which sends a new one.
 */
#include <errno.h>

#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "relay/half_closed.h"
#include "relay/privileged.h"
#include "relay/relay.h"

#define HOPS_MAX 8
#define HINT_SECONDS 0.05 /* between two hints about one job to the same node */

/* Returns the address of the job in @pool that has the IP address @a, or 0. */
static uint32_t job_in(struct pool pool, const struct in6_addr *a)
{
	const uint32_t address = job_address_of(a);

	return pool_has_job(pool, address) ? address : 0;
}

/* Returns the user of the job that sends the packet, or else of the job that receives it. */
static uint32_t find_user(const struct relay *r, const struct packet *p)
{
	const struct route *job = route_find(r, p->h.home, job_address_of(&p->ip.flow.remote));

	if (!job || !job->uid)
		job = route_find(r, p->h.home, p->h.to);
	return job ? job->uid : 0;
}

void forward_to_node(struct relay *r, struct packet *p, uint32_t node)
{
	if (++p->h.hops > HOPS_MAX)
		usage_add(r, &r->usage.dropped, 1);
	else
		link_send_packet(r, node, p, find_user(r, p));
}

/* ------------------------------------------------------------------ at home */

/* True for the kernel's answer to a SYN for a port on which nobody listens. */
static bool is_refusal(const struct ip_packet *ip)
{
	return ip->flags == (TH_RST | TH_ACK) && !ip->seq;
}

static void leave_cluster(struct relay *r, const struct packet *p)
{
	struct route *sender = route_find(r, r->self, job_in(r->pool, &p->ip.flow.remote));

	if (!sender) {
		usage_add(r, &r->usage.refused, 1);
		return;
	}
	sender->used = ev_now(r->loop);
	/* Without an answer the client repeats its SYN, and by then reaches another replica. */
	if (sender->replica && is_refusal(&p->ip))
		return;
	half_closed_note(r, &p->ip, true);
	if (!packet_write(r->gateway.fd, p))
		usage_add(r, &r->usage.dropped, 1);
}

/* Answers for a job that has ended as its kernel would have, so that TCP clients do not hang. */
static void reset_sender(struct relay *r, const struct packet *p, bool replica)
{
	uint8_t frame[FRAME_HEADER + TUN_HEADER + IP_HEADERS_MAX] = {0};
	const bool acks = p->ip.flags & TH_ACK;
	struct packet answer = {
		.h = {.home = p->h.home, .origin = p->h.home},
		.frame = frame,
		.ip.flow = flow_reversed(&p->ip.flow),
		.ip.protocol = IPPROTO_TCP,
		.ip.flags = acks ? TH_RST : TH_RST | TH_ACK,
		.ip.seq = acks ? p->ip.ack : 0,
		.ip.ack = acks ? 0 : p->ip.seq + 1 + (uint32_t)p->ip.len,
	};

	if (p->ip.protocol != IPPROTO_TCP || p->ip.flags & TH_RST || (replica && !acks))
		return;
	answer.len = FRAME_HEADER + TUN_HEADER;
	answer.len += ip_packet_write(&answer.ip, frame + answer.len);
	answer.h.to = job_in(r->pool, &p->ip.flow.remote);
	if (answer.h.to)
		forward_packet(r, &answer);
	else
		(void)packet_write(r->gateway.fd, &answer);
}

static void send_hint(struct relay *r, struct route *to, const struct packet *p)
{
	const struct frame_header h = {.home = p->h.home, .to = p->h.to, .gen = to->node};
	uint8_t frame[FRAME_HEADER];

	if (to->hinted_node == p->h.origin && ev_now(r->loop) - to->hinted < HINT_SECONDS)
		return;
	to->hinted_node = p->h.origin;
	to->hinted = ev_now(r->loop);
	link_send(r, p->h.origin, FRAME_HINT, &h, frame, sizeof(frame));
}

/* Forwards a packet for one of this node's jobs that no copy here has taken. */
static void forward_at_home(struct relay *r, struct route *to, struct packet *p)
{
	/* A copy that is still arriving bounces direct packets, but takes them from home. */
	const bool was_there = !to || !to->node || to->node == r->self ||
			       (p->h.flags == FRAME_BOUNCED && p->from == to->node);

	/* If the job has not ended, its guest is about to attach it to a new relay. */
	if (was_there) {
		if (!to || to->ended)
			reset_sender(r, p, to && to->replica);
		return;
	}
	if (p->h.origin != r->self && p->h.origin != to->node) {
		send_hint(r, to, p);
		usage_add(r, &r->usage.passed_on, 1);
	}
	p->h.flags = 0;
	forward_to_node(r, p, to->node);
}

static void close_gateway(struct relay *r)
{
	half_closed_clear(r);
	ev_io_stop(r->loop, &r->gateway);
	ev_io_set(&r->gateway, fd_close(r->gateway.fd), EV_READ);
}

static void on_gateway(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct relay *r = io->data;
	struct packet p;
	int count = 0;

	for (; count < READ_BATCH && packet_read(io->fd, &p); count++) {
		p.h.home = p.h.origin = (uint16_t)r->self;
		p.h.to = job_in(r->pool, &p.ip.flow.local);
		if (!p.h.to)
			continue;
		half_closed_note(r, &p.ip, false);
		forward_packet(r, &p);
	}
	/* Someone has removed the device. The daemon has it made again, and tells us. */
	if (!count && errno == EBADFD)
		close_gateway(r);
}

void forward_open_gateway(struct relay *r, struct pool pool)
{
	int fd;

	if (r->gateway.fd >= 0 && !memcmp(&r->pool, &pool, sizeof(pool)))
		return;
	close_gateway(r);
	r->pool = pool;
	fd = privileged_open_gateway();
	if (fd < 0) {
		log_err("mosix-relay: cannot open " GATEWAY_DEVICE ": %s", strerror(-fd));
		return;
	}
	ev_io_init(&r->gateway, on_gateway, fd, EV_READ);
	r->gateway.data = r;
	ev_io_start(r->loop, &r->gateway);
	name_service_start(r);
}

/* ------------------------------------------------------------------ on any node */

/* Returns the node to which a hint points, if a packet can go there now, or else @home. */
static uint32_t hinted_node(struct relay *r, struct route *to, uint32_t home)
{
	if (!to || !to->node || !link_is_up(r, to->node))
		return home;
	to->used = ev_now(r->loop);
	return to->node;
}

static void forward_away_from_home(struct relay *r, struct route *to, struct packet *p)
{
	const uint32_t node = p->h.hops ? p->h.home : hinted_node(r, to, p->h.home);

	if (p->h.hops)
		p->h.flags |= FRAME_BOUNCED;
	else
		p->h.flags = node == p->h.home ? 0 : FRAME_DIRECT;
	forward_to_node(r, p, node);
}

/* True if a copy that is still being restored is the one that @p is meant for. */
static bool is_for_arriving(const struct relay *r, const struct route *to, const struct packet *p)
{
	if (p->h.home == r->self)
		return to->node == r->self;
	return p->from && !(p->h.flags & FRAME_DIRECT);
}

void forward_packet(struct relay *r, struct packet *p)
{
	struct route *to = route_find(r, p->h.home, p->h.to);
	const bool at_home = p->h.home == r->self;

	busy_wait_note_packet(r);
	if (at_home && !p->h.to) {
		leave_cluster(r, p);
		return;
	}
	if (p->h.gen) {
		copies_take_closing(r, p);
		return;
	}
	if (at_home && to && to->node == r->self && p->h.flags & FRAME_BOUNCED)
		send_hint(r, to, p);
	for (struct copy *c = to ? to->local : NULL; c; c = c->older)
		if ((c->state != MOSIX__COPY_STATE__COPY_ARRIVING || is_for_arriving(r, to, p)) &&
		    copy_take(c, p))
			return;
	if (at_home)
		forward_at_home(r, to, p);
	else
		forward_away_from_home(r, to, p);
}

/* True for addresses that only a host itself, or its neighbours on a link, may send to. */
static bool is_off_limits(const struct in6_addr *a)
{
	const uint32_t ipv4 = ntohl(a->s6_addr32[3]);

	if (address_is_link_local(a))
		return true;
	if (IN6_IS_ADDR_V4MAPPED(a))
		return ipv4 >> 24 == 0 || ipv4 >> 24 == IN_LOOPBACKNET ||
		       ipv4 >= INADDR_UNSPEC_GROUP;
	return IN6_IS_ADDR_UNSPECIFIED(a) || IN6_IS_ADDR_LOOPBACK(a) || IN6_IS_ADDR_MULTICAST(a);
}

/* Returns the node on which the receiver of a copy's packet runs, as far as this relay knows. */
static uint32_t receiver_node(const struct relay *r, const struct packet *p)
{
	const struct route *to = route_find(r, p->h.home, p->h.to);

	if (to && to->local && to->local->state == MOSIX__COPY_STATE__COPY_RUNNING)
		return r->self;
	return to && to->node && to->node != r->self ? to->node : p->h.home;
}

void forward_from_copy(struct copy *c, struct packet *p)
{
	struct relay *r = c->relay;

	if (IN6_IS_ADDR_MULTICAST(&p->ip.flow.local))
		return; /* the kernel looks for routers and reports its groups */
	if (job_address_of(&p->ip.flow.remote) != c->address || is_off_limits(&p->ip.flow.local)) {
		usage_add(r, &r->usage.refused, 1);
		return;
	}
	p->h.home = (uint16_t)jobid_home(c->job);
	p->h.origin = (uint16_t)r->self;
	p->h.to = job_in(c->pool, &p->ip.flow.local);
	usage_add_packet(c, p, p->h.to, receiver_node(r, p));
	forward_packet(r, p);
}

static void take_hint(struct relay *r, const struct frame_header *h)
{
	struct route *to = route_get(r, h->home, h->to);

	if (!to)
		return;
	to->node = h->gen;
	to->used = ev_now(r->loop);
}

int forward_frame(struct relay *r, uint32_t from, const struct chan_frame *f)
{
	/* The body lies in the channel's own buffer, where we may replace its header. */
	struct packet p = {.frame = (uint8_t *)(uintptr_t)f->body, .len = f->len, .from = from};

	if (!frame_header_read(f->body, f->len, &p.h))
		return -EPROTO;
	if ((f->type == FRAME_PACKET || f->type == FRAME_HELD_PACKET) && !packet_parse(&p))
		return -EPROTO;
	if (f->type == FRAME_PACKET)
		forward_packet(r, &p);
	else if (f->type == FRAME_HELD_PACKET)
		copies_take_held(r, &p);
	else if (f->type == FRAME_HANDOVER)
		copies_take_handover(r, &p.h, f->body + FRAME_HEADER, f->len - FRAME_HEADER);
	else if (f->type == FRAME_HINT && from == p.h.home)
		take_hint(r, &p.h);
	return 0;
}
