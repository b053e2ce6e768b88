/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reminds connection tracking of half-closed connections; see half_closed.h. */
#include "relay/half_closed.h"

#include "relay/relay.h"

/* Until a repeated FIN is acknowledged, Linux keeps the connection for only 30 s. */
#define REMINDER_SECONDS 10
#define FIN_REPEAT_SECONDS 180 /* more than the longest pause between two retransmissions */

struct half_closed {
	struct flow flow; /* as the job's peer sees it */
	bool closed_by_job, is_repeated;
	double closed_at;
	bool has_numbers; /* the job has sent a packet, which gave the next three fields */
	uint32_t seq, ack;
	uint16_t window;
	UT_hash_handle hh;
};

static void forget(struct relay *r, struct half_closed *c)
{
	HASH_DEL(r->half_closed, c);
	free(c);
}

static void remind(const struct relay *r, const struct half_closed *c)
{
	uint8_t packet[TUN_HEADER + IP_HEADERS_MAX] = {0};
	const struct ip_packet ip = {.flow = c->flow,
				     .protocol = IPPROTO_TCP,
				     .flags = TH_ACK | TH_URG,
				     .seq = c->seq,
				     .ack = c->ack,
				     .window = c->window};

	(void)!write(r->gateway.fd, packet, TUN_HEADER + ip_packet_write(&ip, packet + TUN_HEADER));
}

static void on_timer(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct relay *r = t->data;
	struct half_closed *c, *next;

	HASH_ITER (hh, r->half_closed, c, next) {
		if (!route_find(r, r->self, job_address_of(&c->flow.remote)) ||
		    (!c->is_repeated && ev_now(loop) - c->closed_at > FIN_REPEAT_SECONDS))
			forget(r, c);
		else if (c->is_repeated && c->has_numbers)
			remind(r, c);
	}
	if (!r->half_closed)
		ev_timer_stop(loop, t);
}

static struct half_closed *add(struct relay *r, const struct flow *flow, bool closed_by_job)
{
	struct half_closed *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	if (HASH_COUNT(r->half_closed) == HALF_CLOSED_MAX)
		forget(r, r->half_closed);
	c->flow = *flow;
	c->closed_by_job = closed_by_job;
	c->closed_at = ev_now(r->loop);
	HASH_ADD(hh, r->half_closed, flow, sizeof(c->flow), c);
	if (!ev_is_active(&r->reminder_timer)) {
		ev_timer_init(&r->reminder_timer, on_timer, 0, REMINDER_SECONDS);
		r->reminder_timer.data = r;
		ev_timer_again(r->loop, &r->reminder_timer);
	}
	return c;
}

void half_closed_note(struct relay *r, const struct ip_packet *p, bool from_job)
{
	const struct flow flow = from_job ? p->flow : flow_reversed(&p->flow);
	const bool is_fin = p->flags & TH_FIN;
	struct half_closed *c;

	if (p->protocol != IPPROTO_TCP)
		return;
	HASH_FIND(hh, r->half_closed, &flow, sizeof(flow), c);
	if (c && (p->flags & (TH_SYN | TH_RST) || (is_fin && from_job != c->closed_by_job))) {
		forget(r, c);
		return;
	}
	if (is_fin && c)
		c->is_repeated = true;
	else if (is_fin)
		c = add(r, &flow, from_job);
	if (c && from_job) {
		c->has_numbers = true;
		c->seq = p->seq + (uint32_t)p->len + is_fin;
		c->ack = p->ack;
		c->window = p->window;
	}
}

void half_closed_clear(struct relay *r)
{
	while (r->half_closed)
		forget(r, r->half_closed);
}
