/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the home of a replica whether it listens on its published ports, and whether it has clients
 * there. Home sends new connections only to replicas that listen, and lets a replica's clients
 * finish before it ends the replica.
 */
#include <errno.h>

#include "common/cleanup.h"
#include "job/guest/guest.h"

#define LOOK_SECONDS 0.25
#define REPEAT_SECONDS 1.0 /* home forgets the report when it restarts */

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

static int look_at_ports(struct guest *g, bool udp, Mosix__GuestServing *m)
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

static void on_look(struct ev_loop *loop, ev_timer *w, int revents)
{
	Mosix__GuestServing m = MOSIX__GUEST_SERVING__INIT;
	struct guest *g = w->data;
	struct guest_network *n = &g->network;

	(void)revents;
	m.has_job = m.has_gen = m.has_listens = m.has_busy = m.listens = true;
	m.job = g->job;
	m.gen = g->gen;
	if (g->frozen || look_at_ports(g, false, &m) < 0 || look_at_ports(g, true, &m) < 0)
		return;
	if (m.listens == n->serving.listens && m.busy == n->serving.busy &&
	    ev_now(loop) - n->served_at < REPEAT_SECONDS)
		return;
	n->serving = m;
	n->served_at = ev_now(loop);
	guest_send(g, MOSIX__MSG_TYPE__MSG_GUEST_SERVING, &m.base);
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
