/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Owns gossip's UDP socket: seals and sends datagrams, and passes received ones to gossip_io.c and
 * gossip_card.c. Resends recent datagrams when their receiver has a new session, and notes the
 * nodes that have another cluster key.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/former_nodes.h"
#include "daemon/cluster/gossip/gossip_io_priv.h"
#include "daemon/cluster/nodes.h"

#define HEADERS 28 /* bytes of IPv4 and UDP headers per datagram */
#define AT_ONCE 64 /* datagrams to read before the loop moves on */

static void count_datagram(struct gossip_io *io, bool sent, size_t len)
{
	io->d->counters.gossip_bytes[sent] += len + HEADERS;
	io->d->counters.gossip_datagrams[sent]++;
}

/* ------------------------------------------------------------------ sending */

/* Ignores errors, since gossip tolerates lost datagrams. */
static void send_datagram(struct gossip_io *io, const struct sockaddr_in *addr, const uint8_t *out,
			  int len)
{
	if (len <= 0)
		return;
	(void)sendto(io->io.fd, out, (size_t)len, MSG_DONTWAIT, (const struct sockaddr *)addr,
		     sizeof(*addr));
	count_datagram(io, true, (size_t)len);
}

void gossip_net_send_addr(struct gossip_io *io, uint32_t to, const struct sockaddr_in *addr,
			  const uint8_t *body, size_t len)
{
	struct sent_datagram *s = &io->sent[io->next_sent++ % SENT_KEPT];
	uint8_t out[SESSION_DATAGRAM_MAX];
	int n;

	if (len > sizeof(s->body))
		return;
	s->len = len;
	memcpy(s->body, body, len);
	n = sessions_seal(io->sessions, to, body, len, out, &s->counter);
	send_datagram(io, addr, out, n);
}

void gossip_net_send(struct gossip_io *io, uint32_t to, const uint8_t *body, size_t len)
{
	const struct node *n = nodes_find(io->d, to);
	struct sockaddr_in addr = {.sin_family = AF_INET};

	if (n && n->removed_from_map)
		return;
	if (!n || !node_is_known(n)) {
		card_request(io, to, 0);
		return;
	}
	addr.sin_addr = n->addr;
	addr.sin_port = htons(n->port);
	gossip_net_send_addr(io, to, &addr, body, len);
}

/* ------------------------------------------------------------------ receiving */

static void resend_datagram(struct gossip_io *io, const struct session_opened *o,
			    const struct sockaddr_in *from)
{
	struct sent_datagram s;

	for (unsigned int i = 0; i < SENT_KEPT; i++) {
		if (!io->sent[i].len || io->sent[i].counter != o->echo)
			continue;
		s = io->sent[i];
		io->sent[i].len = 0;
		gossip_net_send_addr(io, o->from, from, s.body, s.len);
		return;
	}
}

/*
 * Handles a datagram that was sealed with another key. Anybody can forge one, so the problem is
 * noted only for a node that does not answer otherwise.
 */
static void on_wrong_key(struct gossip_io *io, const struct sockaddr_in *from)
{
	struct node *n = nodes_find_addr(io->d, from->sin_addr);

	if (n && !n->self && !n->peer && !gossip_io_is_alive(n))
		node_set_problem(n, NODE_OTHER_KEY);
}

static void handle_datagram(struct gossip_io *io, const uint8_t *in, size_t len,
			    const struct sockaddr_in *from)
{
	static struct session_opened o;
	uint8_t out[SESSION_DATAGRAM_MAX];
	int n;

	count_datagram(io, false, len);
	sessions_open(io->sessions, clock_ms(), in, len, &o);
	if (o.bad_seal)
		on_wrong_key(io, from);
	if (o.verdict != SESSION_DROP && is_former_node(io->d, o.from, from->sin_addr))
		return;
	/* Send one reply per datagram: a joining machine gets its number instead of a hello. */
	if (o.hello && o.from) {
		n = sessions_hello(io->sessions, &o, out);
		send_datagram(io, from, out, n);
	}
	switch (o.verdict) {
	case SESSION_DROP:
		io->d->counters.gossip_refused++;
		break;
	case SESSION_TAKE:
		gossip_io_receive(io, &o);
		break;
	case SESSION_STRANGER:
		card_answer_join(io, &o, from);
		break;
	case SESSION_KNOWN:
		gossip_io_add_node(io, o.from, from);
		resend_datagram(io, &o, from);
		card_send(io, o.from);
		break;
	}
}

static bool receive_one(struct gossip_io *io)
{
	uint8_t in[SESSION_DATAGRAM_MAX + 1];
	struct sockaddr_in from = {0};
	socklen_t len = sizeof(from);
	ssize_t n;

	n = recvfrom(io->io.fd, in, sizeof(in), MSG_DONTWAIT | MSG_TRUNC, (struct sockaddr *)&from,
		     &len);
	if (n < 0)
		return errno == EINTR || errno == ECONNREFUSED;
	if (n <= SESSION_DATAGRAM_MAX && len == sizeof(from) && from.sin_family == AF_INET)
		handle_datagram(io, in, (size_t)n, &from);
	return true;
}

static void on_readable(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct gossip_io *io = w->data;

	for (int i = 0; i < AT_ONCE && receive_one(io); i++)
		;
}

/* ------------------------------------------------------------------ the socket */

int gossip_net_open(struct mosixd *d, struct err *e)
{
	struct sockaddr_in sin = {.sin_family = AF_INET, .sin_port = htons(d->config.conf.port)};
	_cleanup_fd_ int fd = -1;

	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || bind(fd, (struct sockaddr *)&sin, sizeof(sin)) < 0)
		return err_sys(e, -errno, "Cannot listen on UDP port %u (see [node] port in %s)",
			       d->config.conf.port, d->config_path);
	reader_start(d->loop, &d->gossip->io, on_readable, d->gossip, steal_fd(&fd));
	return 0;
}

void gossip_net_close(struct gossip_io *io)
{
	if (!ev_is_active(&io->io))
		return;
	ev_io_stop(io->d->loop, &io->io);
	fd_close(io->io.fd);
}
