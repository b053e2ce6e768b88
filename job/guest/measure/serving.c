/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the home of a replica whether it listens on its published ports, and whether it has clients
 * there. Home sends new connections only to replicas that listen, and lets a replica's clients
 * finish before it ends the replica.
 */
#include <errno.h>

#include "common/cleanup.h"
#include "job/guest/guest.h"
#include "job/guest/inspector.h"

#define LOOK_SECONDS 0.25
#define REPEAT_SECONDS 1.0 /* home forgets the report when it restarts */
#define ANSWER_SECONDS 10

struct ports {
	bool listens, busy;
};

static struct inspector inspector;

static bool listens_at(const struct socket_row *row, const Mosix__PublishedPort *p)
{
	return ntohs(row->flow.local_port) == p->port && !row->flow.remote_port &&
	       !address_is_loopback(&row->flow.local) && (p->udp || row->state == TCP_LISTEN);
}

static bool is_client_at(const struct socket_row *row, const Mosix__PublishedPort *p)
{
	return ntohs(row->flow.local_port) == p->port && row->flow.remote_port && !p->udp &&
	       !flow_is_internal(&row->flow) && !socket_row_is_closing(row);
}

static int look_at_ports(struct guest *g, bool udp, struct ports *m)
{
	_cleanup_(socket_table_done) struct socket_table t = {0};
	const Mosix__JobNetwork *spec = g->network.spec;
	bool has_table = false;

	for (size_t i = 0; i < spec->n_ports; i++) {
		const Mosix__PublishedPort *p = spec->ports[i];
		bool listens = false;

		if (!!p->udp != udp)
			continue;
		if (!has_table && guest_network_sockets(g, udp ? IPPROTO_UDP : IPPROTO_TCP, &t) < 0)
			return -EIO;
		has_table = true;
		for (size_t k = 0; k < t.count; k++) {
			listens |= listens_at(&t.rows[k], p);
			m->busy |= is_client_at(&t.rows[k], p);
		}
		m->listens &= listens;
	}
	return 0;
}

/* Runs in the inspector. */
static int look_at_all_ports(struct guest *g, const void *question, void *answer)
{
	struct ports *ret = answer;
	int r;

	ret->listens = true;
	r = look_at_ports(g, false, ret);
	return r < 0 ? r : look_at_ports(g, true, ret);
}

static void on_ports(struct guest *g, void *answer)
{
	Mosix__GuestServing m = MOSIX__GUEST_SERVING__INIT;
	struct guest_network *n = &g->network;
	const struct ports *p = answer;

	if (!p || g->frozen)
		return;
	m.has_job = m.has_gen = m.has_listens = m.has_busy = true;
	m.job = g->job;
	m.gen = g->gen;
	m.listens = p->listens;
	m.busy = p->busy;
	if (m.listens == n->serving.listens && m.busy == n->serving.busy &&
	    ev_now(g->loop) - n->served_at < REPEAT_SECONDS)
		return;
	n->serving = m;
	n->served_at = ev_now(g->loop);
	guest_send(g, MOSIX__MSG_TYPE__MSG_GUEST_SERVING, &m.base);
}

static void on_look(struct ev_loop *loop, ev_timer *w, int revents)
{
	static const struct inspection kind = {"mosix-ports", look_at_all_ports, 0,
					       sizeof(struct ports)};
	struct guest *g = w->data;

	inspector.kept_fd = g->network.ns;
	if (!g->frozen && !inspector_is_busy(&inspector))
		inspector_ask(&inspector, g, &kind, NULL, ANSWER_SECONDS, on_ports);
}

void guest_serving_start(struct guest *g)
{
	struct ev_timer *t = &g->network.serving_timer;

	if (!g->network.spec->service || ev_is_active(t))
		return;
	ev_timer_init(t, on_look, LOOK_SECONDS, LOOK_SECONDS);
	t->data = g;
	ev_timer_start(g->loop, t);
}
