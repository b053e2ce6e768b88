/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs one link to another daemon: the TLS handshake, a Hello in each direction, then messages and
 * a Ping with the load each second. Refuses a peer whose protocol, number or address does
 * not fit, and keeps only one link if both sides dial at once. Silence or any error drops the link,
 * and the dialling side retries.
 */
#include "daemon/cluster/peer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/protocol.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/second_tick.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/dial.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/peer_clocks.h"
#include "proto/messages.h"

#define OWN_PROTOCOL TEST_NUMBER("peer/protocol", MOSIX_PROTOCOL)
#define PEER_IDENTITY "peer"
#define HELLO_SECONDS 5.0
#define QUIET_MS 1200 /* even on a busy node, the kernel acknowledges each Ping */
#define STALLED_SECONDS 2
#define SILENT_SECONDS 5
#define QUEUE_MAX (64u << 20)
#define SILENT "silent for 5 s"

struct peer {
	struct mosixd *d;
	struct node *node; /* NULL for an accepted link until its Hello is checked */
	struct conn *conn;
	struct ev_timer deadline; /* timeout for Hello */
	struct ev_periodic tick;  /* sends Ping once the link is up */
	struct peer_clocks clocks;
	struct in_addr addr;
	unsigned int silent_seconds; /* seconds since the last frame */
	bool dialled;
	bool up;
	bool stalled;
	bool end_logged;          /* the reason for its end is already logged */
	struct peer *prev, *next; /* in waiting_peers until up */
};

static struct peer *peer_free(struct peer *p)
{
	if (!p->up)
		DL_DELETE(p->d->waiting_peers, p);
	ev_timer_stop(p->d->loop, &p->deadline);
	ev_periodic_stop(p->d->loop, &p->tick);
	conn_free(p->conn);
	free(p);
	return NULL;
}

/* Returns the name of the node that has the address of an accepted connection. */
static const char *peer_title(const struct peer *p)
{
	const struct node *n = nodes_find_addr(p->d, p->addr);

	return n ? node_title(p->d, n->number) : "a stranger";
}

/* Ends the link and frees @p. Logs @why and tells the other parts if the link was up. */
static void drop(struct peer *p, const char *why, bool is_vague)
{
	struct node *n = p->node;
	bool up = p->up;

	if (up)
		n->peer = NULL;
	/* Log a recurring failure once, not at every attempt. */
	if (!n && !p->end_logged)
		log_warn("Link from %s (%s): %s", peer_title(p), inet_ntoa(p->addr), why);
	else if (n && !p->d->stopping && (up || strcmp(n->link_problem, why) != 0))
		log_warn("Link to %s (%s): %s", node_title(p->d, n->number), inet_ntoa(p->addr),
			 why);
	if (n && !n->peer && (up || !is_vague || !n->link_problem[0]))
		node_set_problem(n, "%s", why);
	if (p->dialled)
		dial_lost(n->dial, p, up);
	up = up && !p->d->stopping;
	peer_free(p);
	if (up)
		link_went_down(n);
}

void peer_drop(struct peer *p, const char *why)
{
	drop(p, why, false);
}

void peer_drop_vaguely(struct peer *p, const char *why)
{
	drop(p, why, true);
}

/*
 * Ends a link for a reason that the administrator must fix. If the peer has not identified itself,
 * notes the problem for the node with its address. The peer retries each second, so the reason is
 * logged only once.
 */
static void peer_refuse(struct peer *p, const char *why)
{
	struct node *n = p->node ? NULL : nodes_find_addr(p->d, p->addr);

	if (n && !n->self && !n->peer) {
		p->end_logged = !strcmp(n->link_problem, why);
		node_set_problem(n, "%s", why);
	}
	peer_drop(p, why);
}

struct conn *peer_conn(struct peer *p)
{
	return p->conn;
}

const struct peer_clocks *peer_clocks(const struct peer *p)
{
	return &p->clocks;
}

bool peer_is_stalled(const struct peer *p)
{
	return p->stalled;
}

bool peer_is_silent(const struct peer *p)
{
	struct tcp_info tcp;
	socklen_t len = sizeof(tcp);

	if (p->stalled)
		return true;
	return getsockopt(chan_fd(p->conn->chan), IPPROTO_TCP, TCP_INFO, &tcp, &len) == 0 &&
	       MIN(tcp.tcpi_last_ack_recv, tcp.tcpi_last_data_recv) >= QUIET_MS;
}

unsigned int peer_count_waiting(struct mosixd *d, struct in_addr addr, unsigned int *ret_all)
{
	unsigned int n = 0, all = 0;
	struct peer *p;

	DL_FOREACH (d->waiting_peers, p) {
		n += p->addr.s_addr == addr.s_addr;
		all++;
	}
	*ret_all = all;
	return n;
}

static uint64_t wall_ms(void)
{
	return (uint64_t)clock_read_nsec(CLOCK_REALTIME) / 1000000 +
	       TEST_NUMBER("peer/clock-ahead-ms", 0);
}

/*
 * A message that is slow looks like a clock that is behind. So each side only finds out whether the
 * other's clock is ahead, and says so in its Ping.
 */
static void take_times(struct node *n, uint64_t time_ms, uint64_t behind_ms)
{
	const uint64_t now_ms = wall_ms();

	n->ahead_ms = time_ms > now_ms ? (int64_t)MIN(time_ms - now_ms, INT64_MAX) : 0;
	n->behind_ms = (int64_t)MIN(behind_ms, INT64_MAX);
}

static void peer_send_hello(struct peer *p)
{
	Mosix__Hello m = MOSIX__HELLO__INIT;

	m.has_protocol = true;
	m.protocol = (uint32_t)OWN_PROTOCOL;
	m.info = p->d->own_info;
	m.has_time_ms = true;
	m.time_ms = wall_ms();
	conn_send(p->conn, MOSIX__MSG_TYPE__MSG_HELLO, &m.base, -1);
	chan_write(p->conn->chan); /* a refusal may follow at once */
}

/* The dialler speaks second, so that neither side can hang up before the other knows why. */
static void peer_on_ready(struct conn *c)
{
	struct peer *p = c->owner;

	if (!p->dialled)
		peer_send_hello(p);
}

static void peer_send_ping(struct peer *p)
{
	Mosix__Load load = MOSIX__LOAD__INIT;
	Mosix__Ping m = MOSIX__PING__INIT;
	Mosix__ClockTimes clocks;

	advertised_load_fill(p->d, p->node ? p->node->number : 0, &load);
	m.load = &load;
	m.has_time_ms = m.has_behind_ms = true;
	m.time_ms = wall_ms();
	m.behind_ms = p->node ? (uint64_t)p->node->ahead_ms : 0;
	clocks = peer_clocks_now();
	m.clocks = &clocks;
	conn_send(p->conn, MOSIX__MSG_TYPE__MSG_PING, &m.base, -1);
}

static void peer_on_deadline(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct peer *p = w->data;

	peer_drop(p, "no answer to the handshake");
}

static void peer_on_tick(struct ev_loop *loop, struct ev_periodic *w, int revents)
{
	struct peer *p = w->data;

	if (++p->silent_seconds > SILENT_SECONDS) {
		peer_drop(p, SILENT);
		return;
	}
	if (p->silent_seconds >= STALLED_SECONDS)
		p->stalled = true;
	peer_send_ping(p);
}

/* A frame proves one direction. The other works unless TCP still waits to repeat a segment. */
static void peer_check_recovery(struct peer *p)
{
	struct tcp_info tcp = {0};
	socklen_t len = sizeof(tcp);

	(void)getsockopt(chan_fd(p->conn->chan), IPPROTO_TCP, TCP_INFO, &tcp, &len);
	if (tcp.tcpi_retransmits || tcp.tcpi_probes)
		return;
	p->stalled = false;
	link_end_waits(p->node);
}

static bool is_dialled_by_lower(const struct peer *p, const struct node *n)
{
	return p->dialled == (p->d->config.self < n->number);
}

static int hello_check_node(struct peer *p, uint32_t number, struct err *e)
{
	struct node *n = nodes_find(p->d, number);

	if (!n || !node_is_known(n))
		return err_set(e, -EPERM,
			       "it says it is node %u, which is not in the map: if its number has "
			       "changed, restart its mosixd",
			       number);
	if (n->addr.s_addr != p->addr.s_addr) {
		card_refuse(p->d, number, p->addr,
			    "its map has another address for this node: have the same map on all "
			    "nodes");
		return err_set(
			e, -EPERM,
			"it says it is node %u, which has another address%s: have the same map "
			"on all nodes",
			number, n->in_map ? " in the map" : "");
	}
	/* In a mesh only the lower number dials; otherwise either side may. */
	if (p->dialled ? p->node != n
		       : n->self || (p->d->full_mesh && n->number > p->d->config.self))
		return err_set(e, -EPERM, "it says it is node %u, which is not expected there",
			       number);
	/* If both sides dialled at once, keep the link that the lower number dialled. */
	if (n->peer && is_dialled_by_lower(n->peer, n) && !is_dialled_by_lower(p, n))
		return err_set(e, -EALREADY, "there is a link to it already");
	p->node = n;
	return 0;
}

static int refuse_protocol(struct peer *p, const char *version, struct err *e)
{
	struct node *n = p->node ? p->node : nodes_find_addr(p->d, p->addr);

	if (n && !n->self && !n->peer) {
		node_take_version(n, version);
		n->was_refused = true;
		(void)gossip_io_state(n, &n->refused_incarnation);
	}
	return err_set(e, -EPROTO,
		       "it has MOSIX %s, which cannot work with the %s of %s; " PROTOCOL_REMEDY,
		       version && is_version_valid(version) ? version : "of an unknown release",
		       p->d->own_info->version, node_title(p->d, p->d->config.self));
}

static int hello_check(struct peer *p, const Mosix__Hello *m, struct err *e)
{
	if (!m->info)
		return err_set(e, -EPROTO, "its Hello lacks the node's description");
	if (m->protocol != OWN_PROTOCOL)
		return refuse_protocol(p, m->info->version, e);
	return hello_check_node(p, m->info->node, e);
}

static void peer_went_up(struct peer *p, Mosix__Hello *m)
{
	struct node *n = p->node;

	if (n->peer)
		peer_drop(n->peer, "replaced by a newer connection");
	DL_DELETE(p->d->waiting_peers, p);
	p->up = true;
	n->peer = p;
	n->link_epoch++;
	n->link_problem[0] = '\0';
	n->was_refused = false;
	msg_free(n->info);
	n->info = steal_ptr(m->info);
	node_take_version(n, n->info->version);
	take_times(n, m->time_ms, 0);
	ev_timer_stop(p->d->loop, &p->deadline);
	second_tick_start(p->d->loop, &p->tick, peer_on_tick, p);
	log_info("Link to %s (%s) is up", node_title(p->d, n->number), inet_ntoa(p->addr));
	peer_send_ping(p);
	link_went_up(n);
}

static int peer_on_hello(struct peer *p, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__Hello *m = NULL;
	struct err e;

	if (message_check(CONN_FROM_PEER, PHASE_START, f->type, f->len) < 0)
		return -EPROTO;
	m = msg_unpack(&mosix__hello__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	if (p->dialled)
		peer_send_hello(p);
	if (hello_check(p, m, &e) < 0) {
		peer_refuse(p, e.text);
		return 0;
	}
	peer_went_up(p, m);
	return 0;
}

static int peer_on_ping(struct peer *p, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__Ping *m = NULL;

	m = msg_unpack(&mosix__ping__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	peer_clocks_note(&p->clocks, m->clocks);
	node_take_load(p->node, m->load);
	take_times(p->node, m->time_ms, m->behind_ms);
	return 0;
}

static int peer_on_frame(struct conn *c, struct chan_frame *f)
{
	struct peer *p = c->owner;
	int r;

	p->silent_seconds = 0;
	if (!p->up)
		return peer_on_hello(p, f);
	if (p->stalled)
		peer_check_recovery(p);
	if (f->type == MOSIX__MSG_TYPE__MSG_PING)
		return peer_on_ping(p, f);
	link_mark_used(p->node);
	r = dispatch(p->d, p->node->number, f->type, f->body, f->len);
	if (r < 0)
		log_warn("%s sent a message of type %u that is not valid",
			 node_title(p->d, p->node->number), f->type);
	return r;
}

static void peer_on_closed(struct conn *c, int error)
{
	struct peer *p = c->owner;

	if (error == -EACCES)
		peer_refuse(p, NODE_OTHER_KEY);
	else if (error == -EPIPE)
		peer_drop_vaguely(p, "it closed the connection");
	else if (error == -ETIMEDOUT) /* TCP timed out before peer_on_tick() did */
		peer_drop(p, SILENT);
	else
		peer_drop(p, strerror(-error));
}

static const struct conn_ops peer_ops = {
	.ready = peer_on_ready,
	.frame = peer_on_frame,
	.closed = peer_on_closed,
};

static void tune_socket(int fd)
{
	unsigned int timeout_ms = SILENT_SECONDS * 1000;
	int on = 1;

	/* Neither is needed for correctness; where they fail, Ping notices a dead link. */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(timeout_ms));
}

static int peer_conn_new(struct peer *p, int fd)
{
	struct stream *s;
	struct chan *c;
	int r;

	tune_socket(fd);
	r = stream_new_bulk_tls(&s, fd, !p->dialled, PEER_IDENTITY, p->d->config.peer_key);
	if (r < 0)
		return r;
	r = chan_new(&c, s, CHAN_FRAME_MAX, QUEUE_MAX);
	if (r < 0)
		return r;
	return conn_new(&p->conn, p->d->loop, c, &peer_ops, p);
}

static struct peer *peer_new(struct mosixd *d, struct node *n, int fd, struct in_addr addr)
{
	struct peer *p = calloc(1, sizeof(*p));

	if (!p) {
		fd_close(fd);
		return NULL;
	}
	p->d = d;
	p->node = n;
	p->dialled = n != NULL;
	p->addr = addr;
	if (peer_conn_new(p, fd) < 0) {
		free(p);
		return NULL;
	}
	ev_init(&p->tick, peer_on_tick);
	timer_start(d->loop, &p->deadline, peer_on_deadline, p, HELLO_SECONDS, 0.0);
	DL_APPEND(d->waiting_peers, p);
	return p;
}

void peer_accept(struct mosixd *d, int fd, struct in_addr from)
{
	if (!peer_new(d, NULL, fd, from))
		log_warn("Link from %s: out of memory", inet_ntoa(from));
}

struct peer *peer_dialled(struct node *n, int fd)
{
	return peer_new(n->d, n, fd, n->addr);
}
