/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts the relay's traffic, and reports it to the daemon after each second that had any.
 *
 * Balancing draws a job towards the nodes that it talks to. If two jobs on different nodes both
 * followed that pull, they would swap places. So at first only the one with the higher address is
 * attracted; the other one is attracted too if they stay apart, as when the first is locked.
 */
#include "common/cleanup.h"
#include "relay/relay.h"

#define PATIENCE_SECONDS 10

void usage_add(struct relay *r, uint64_t *counter, uint64_t amount)
{
	*counter += amount;
	if (!ev_is_active(&r->usage_timer))
		ev_timer_again(r->loop, &r->usage_timer);
}

/* Returns the entry for @node, or else a free or the least used one. */
static struct node_use *use_of(struct copy *c, uint32_t node)
{
	struct node_use *least = c->use;

	for (struct node_use *u = c->use; u < c->use + USE_NODES; u++) {
		if (u->node == node)
			return u;
		if (u->bytes < least->bytes)
			least = u;
	}
	least->node = node;
	return least;
}

void usage_add_packet(struct copy *c, const struct packet *p, uint32_t partner, uint32_t node)
{
	struct node_use *u = use_of(c, node);

	usage_add(c->relay, &u->bytes, p->len - FRAME_HEADER - TUN_HEADER);
	u->packets++;
	c->has_distant_partner |= partner && node != c->relay->self;
	u->attracts |= node == c->relay->self || partner < c->address ||
		       c->seconds_apart >= PATIENCE_SECONDS;
}

/* Moves the counts of @c into rows, and returns their number. */
static size_t take_rows(struct copy *c, Mosix__RelayUseRow *rows)
{
	size_t count = 0;

	for (struct node_use *u = c->use; u < c->use + USE_NODES; u++) {
		Mosix__RelayUseRow *row = &rows[count];

		if (!u->bytes)
			continue;
		mosix__relay_use_row__init(row);
		row->has_job = row->has_gen = row->has_node = row->has_bytes = true;
		row->has_packets = row->has_attracts = true;
		row->job = c->job;
		row->gen = c->gen;
		row->node = u->node;
		row->bytes = u->bytes;
		row->packets = u->packets;
		row->attracts = u->attracts;
		*u = (struct node_use){0};
		count++;
	}
	c->seconds_apart = c->has_distant_partner ? c->seconds_apart + 1 : 0;
	c->has_distant_partner = false;
	return count;
}

static void report_usage(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	_cleanup_free_ Mosix__RelayUseRow *rows = NULL, **list = NULL;
	struct relay *r = t->data;
	Mosix__RelayUsage m = r->usage;
	size_t room = 1;

	ev_timer_stop(loop, t);
	for (const struct copy *c = r->copies; c; c = c->next)
		room += USE_NODES;
	rows = calloc(room, sizeof(*rows));
	list = calloc(room, sizeof(*list));
	if (!rows || !list)
		return;
	for (struct copy *c = r->copies; c; c = c->next)
		m.n_rows += take_rows(c, rows + m.n_rows);
	for (size_t i = 0; i < m.n_rows; i++)
		list[i] = &rows[i];
	m.rows = list;
	m.has_received = m.has_sent = m.has_passed_on = m.has_dropped = m.has_refused = true;
	if (r->daemon)
		(void)wire_send_message(r->daemon, MOSIX__MSG_TYPE__MSG_RELAY_USAGE, &m.base);
	mosix__relay_usage__init(&r->usage);
}

void usage_init(struct relay *r)
{
	mosix__relay_usage__init(&r->usage);
	ev_timer_init(&r->usage_timer, report_usage, 0.0, 1.0);
	r->usage_timer.data = r;
}
