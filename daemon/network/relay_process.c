/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps mosix-relay running and informed. The daemon connects to relay.sock; if nobody listens
 * there, it creates the socket and starts a relay on it. So a relay that has outlived the last
 * daemon needs no special treatment, unless it runs old code (relay_upgrade.h).
 */
#include <errno.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/connection.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/spawn.h"
#include "daemon/cluster/node_addresses.h"
#include "daemon/copies/usage.h"
#include "daemon/home/jobs.h"
#include "daemon/network/network_priv.h"
#include "daemon/network/relay_upgrade.h"

#define QUEUE_MAX (16u << 20)
#define EARLY_MS 100 /* a relay that ends sooner is restarted after a pause */
#define PAUSE_SECONDS 1.0

static Mosix__RelayRoute make_route(struct job *j, uint32_t node)
{
	Mosix__RelayRoute m = MOSIX__RELAY_ROUTE__INIT;

	m.has_address = m.has_node = m.has_replica = m.has_uid = true;
	m.uid = j->spec->uid;
	m.address = j->spec->network->address;
	m.node = j->network.routed_to = node;
	m.replica = j->spec->network->service != 0;
	return m;
}

void relay_route(struct job *j, uint32_t node)
{
	const Mosix__RelayRoute m = make_route(j, node);

	(void)conn_send(j->d->network->relay, MOSIX__MSG_TYPE__MSG_RELAY_ROUTE, &m.base, -1);
}

static void send_config(struct mosixd *d, bool upgrade)
{
	Mosix__RelayConfig m = MOSIX__RELAY_CONFIG__INIT;
	_cleanup_free_ Mosix__MfsNode **nodes = node_addresses_list(d, &m.n_nodes);
	_cleanup_free_ Mosix__RelayRoute *routes = calloc(jobs_count(d) + 1, sizeof(*routes));
	_cleanup_free_ Mosix__RelayRoute **list = calloc(jobs_count(d) + 1, sizeof(*list));
	struct network *n = d->network;

	if (!n->relay)
		return;
	if (!nodes || !routes || !list) {
		conn_fail(n->relay, -ENOMEM);
		return;
	}
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!job_has_network(j))
			continue;
		routes[m.n_routes] = make_route(j, j->copy.node);
		list[m.n_routes] = &routes[m.n_routes];
		m.n_routes++;
	}
	m.nodes = nodes;
	m.routes = list;
	m.has_key = m.has_pool = m.has_prefix = true;
	m.key = (ProtobufCBinaryData){sizeof(d->config.relay_key), d->config.relay_key};
	m.pool = n->ready_pool.base;
	m.prefix = n->ready_pool.prefix;
	m.has_upgrade = m.upgrade = upgrade;
	(void)conn_send(n->relay, MOSIX__MSG_TYPE__MSG_RELAY_CONFIG, &m.base, -1);
}

void relay_configure(struct mosixd *d)
{
	send_config(d, false);
}

static void ask_to_exit(struct mosixd *d)
{
	send_config(d, true);
}

void relay_take_connection(struct mosixd *d, int fd)
{
	const Mosix__RelayRoute empty = MOSIX__RELAY_ROUTE__INIT;

	(void)conn_send(d->network->relay, MOSIX__MSG_TYPE__MSG_RELAY_ACCEPT, &empty.base, fd);
	fd_close(fd);
}

static int relay_on_frame(struct conn *c, struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__RelayUsage *m = NULL;
	struct mosixd *d = c->owner;

	if (f->type == MOSIX__MSG_TYPE__MSG_RELAY_USAGE)
		m = msg_unpack(&mosix__relay_usage__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	if (m->postponed) {
		relay_upgrade_on_postponed();
		return 0;
	}
	copies_on_relay_report(d, m);
	d->counters.relay_bytes[0] += m->received;
	d->counters.relay_bytes[1] += m->sent;
	d->counters.relay_passed_on += m->passed_on;
	d->counters.relay_dropped += m->dropped;
	d->counters.relay_refused += m->refused;
	return 0;
}

/* ------------------------------------------------------------------ the process */

static void retry_in(struct mosixd *d, double seconds)
{
	timer_restart(d->loop, &d->network->relay_timer, seconds, 0.0);
}

static void relay_on_closed(struct conn *c, int error)
{
	struct mosixd *d = c->owner;

	d->network->relay = conn_free(c);
	log_warn("mosix-relay has ended; restarting it");
	/* A dying process closes its sockets one by one: wait until it has closed the listener. */
	retry_in(d, clock_ms() - d->network->relay_since_ms < EARLY_MS ? PAUSE_SECONDS : 0.02);
}

static const struct conn_ops relay_ops = {
	.frame = relay_on_frame,
	.closed = relay_on_closed,
};

static void relay_on_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct helper *h = w->data;

	ev_io_stop(loop, w);
	process_reap(&h->process);
	process_close(&h->process);
}

/* Starts a relay on a new socket. Returns a connection to it, or a negative errno. */
static int spawn_relay(struct mosixd *d)
{
	static const char *const argv[] = {LIBEXECDIR "/mosix-relay", NULL};
	_cleanup_fd_ int listener = unix_listen(CONF_RELAY_SOCK, 0600);
	struct helper *h = &d->network->relay_process;
	int r;

	if (listener < 0)
		return listener;
	if (ev_is_active(&h->ended))
		relay_on_ended(d->loop, &h->ended, 0);
	r = spawn_process(d, &h->process, &(struct spawn){.argv = argv, .fd = listener});
	if (r < 0)
		return r;
	reader_start(d->loop, &h->ended, relay_on_ended, h, h->process.pidfd);
	return unix_connect(CONF_RELAY_SOCK);
}

static void connect_relay(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mosixd *d = w->data;
	int r = unix_connect(CONF_RELAY_SOCK);

	if (r == -ENOENT || r == -ECONNREFUSED)
		r = spawn_relay(d);
	if (r >= 0)
		r = local_conn_new(&d->network->relay, d, r, QUEUE_MAX, &relay_ops, d);
	if (r < 0) {
		log_err("Cannot start mosix-relay: %s", strerror(-r));
		retry_in(d, PAUSE_SECONDS);
		return;
	}
	d->network->relay_since_ms = clock_ms();
	relay_configure(d);
	relay_upgrade_on_connected();
}

void relay_start(struct mosixd *d)
{
	d->network->relay_process.process.pidfd = -1;
	timer_init(&d->network->relay_timer, connect_relay, d);
	relay_upgrade_init(d, ask_to_exit);
	retry_in(d, 0.0);
}

void relay_stop(struct mosixd *d)
{
	struct network *n = d->network;

	relay_upgrade_done();
	ev_timer_stop(d->loop, &n->relay_timer);
	ev_io_stop(d->loop, &n->relay_process.ended);
	process_close(&n->relay_process.process);
	n->relay = conn_free(n->relay);
}
