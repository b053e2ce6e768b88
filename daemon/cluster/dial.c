/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Connects to one node's TCP port, sends the preamble and retries with back-off (dial.h). Turns a
 * failure into advice for the administrator.
 */
#include "daemon/cluster/dial.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ev.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/preamble.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/peer.h"

#define BACKOFF_MIN 0.2
#define BACKOFF_MAX 1.0
#define CONNECT_SECONDS 3.0

struct dial {
	struct node *node;
	struct ev_io connecting;
	struct ev_timer timer; /* next attempt, or timeout of connect() */
	struct peer *peer;
	double backoff;
	unsigned int failures; /* consecutive links that did not come up */
	int fd;
};

static void dial_schedule_retry(struct dial *dl)
{
	ev_io_stop(dl->node->d->loop, &dl->connecting);
	dl->fd = fd_close(dl->fd);
	timer_restart(dl->node->d->loop, &dl->timer, dl->backoff, 0.0);
	dl->backoff = dl->backoff * 1.5 < BACKOFF_MAX ? dl->backoff * 1.5 : BACKOFF_MAX;
}

/* Returns advice for the administrator, based on @error and on whether gossip hears the node. */
static const char *connect_advice(const struct node *n, int error)
{
	bool alive = gossip_io_is_alive(n);

	if (error == -ECONNREFUSED)
		return ": mosixd does not run there, or with another [node] port";
	if (error == -ETIMEDOUT || error == -EHOSTUNREACH)
		return alive ? ": open this port in its firewall"
			     : ": is it up, and not behind a firewall?";
	return "";
}

static void dial_failed(struct dial *dl, int error)
{
	struct node *n = dl->node;
	struct err e;

	err_set(&e, 0, "TCP port %u does not answer (%s)%s", n->port, strerror(-error),
		connect_advice(n, error));
	if (strcmp(n->link_problem, e.text) != 0)
		log_warn("Cannot reach %s (%s): %s", node_title(n->d, n->number),
			 inet_ntoa(n->addr), e.text);
	node_set_problem(n, "%s", e.text);
	dial_schedule_retry(dl);
	link_failed(n);
}

static int send_preamble(int fd)
{
	const struct preamble p = {.kind = PREAMBLE_PEER};
	uint8_t buf[PREAMBLE_SIZE];
	ssize_t n;

	preamble_pack(&p, buf);
	/* A new connection's send buffer is empty, so there is no partial write. */
	n = send(fd, buf, sizeof(buf), MSG_NOSIGNAL);
	if (n < 0)
		return -errno;
	return n == (ssize_t)sizeof(buf) ? 0 : -EIO;
}

static void dial_on_connecting(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct dial *dl = w->data;
	int error = 0, r;
	socklen_t len = sizeof(error);

	ev_io_stop(dl->node->d->loop, &dl->connecting);
	ev_timer_stop(dl->node->d->loop, &dl->timer);
	r = getsockopt(dl->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0 ? -errno : -error;
	if (r == 0)
		r = send_preamble(dl->fd);
	if (r < 0) {
		dial_failed(dl, r);
		return;
	}
	dl->peer = peer_dialled(dl->node, steal_fd(&dl->fd));
	if (!dl->peer)
		dial_failed(dl, -ENOMEM);
}

/* Starts to connect. Binds to this node's address in the map, which the peer verifies. */
static int dial_socket(struct dial *dl)
{
	struct mosixd *d = dl->node->d;
	const struct map_node *self = &d->config.own_node;
	struct sockaddr_in sin = {.sin_family = AF_INET};
	_cleanup_fd_ int fd = -1;

	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -errno;
	if (self->addr.s_addr) {
		sin.sin_addr = self->addr;
		if (bind(fd, (struct sockaddr *)&sin, sizeof(sin)) < 0 && errno != EADDRNOTAVAIL)
			return -errno;
	}
	sin.sin_addr = dl->node->addr;
	sin.sin_port = htons(dl->node->port);
	if (connect(fd, (struct sockaddr *)&sin, sizeof(sin)) < 0 && errno != EINPROGRESS)
		return -errno;
	return steal_fd(&fd);
}

static void dial_try(struct dial *dl)
{
	int fd = dial_socket(dl);

	if (fd < 0) {
		dial_failed(dl, fd);
		return;
	}
	dl->fd = fd;
	ev_io_set(&dl->connecting, fd, EV_WRITE);
	ev_io_start(dl->node->d->loop, &dl->connecting);
	timer_restart(dl->node->d->loop, &dl->timer, CONNECT_SECONDS, 0.0);
}

static void dial_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct dial *dl = w->data;

	if (dl->fd >= 0)
		dial_failed(dl, -ETIMEDOUT);
	else if (!dl->node->peer && link_is_wanted(dl->node))
		dial_try(dl);
	else
		/*
		 * The peer connected first, or the link is no longer wanted. links_tick() dials
		 * again when needed.
		 */
		dial_free(dl);
}

int dial_new(struct dial **ret, struct node *n)
{
	struct dial *dl = calloc(1, sizeof(*dl));

	if (!dl)
		return -ENOMEM;
	dl->node = n;
	dl->fd = -1;
	dl->backoff = BACKOFF_MIN;
	ev_io_init(&dl->connecting, dial_on_connecting, -1, EV_WRITE);
	dl->connecting.data = dl;
	timer_start(n->d->loop, &dl->timer, dial_on_timer, dl, 0.0, 0.0);
	*ret = dl;
	return 0;
}

struct dial *dial_free(struct dial *dl)
{
	if (!dl)
		return NULL;
	ev_io_stop(dl->node->d->loop, &dl->connecting);
	ev_timer_stop(dl->node->d->loop, &dl->timer);
	fd_close(dl->fd);
	dl->node->dial = NULL;
	if (dl->peer && dl->peer != dl->node->peer)
		peer_drop_vaguely(dl->peer, "no longer wanted");
	free(dl);
	return NULL;
}

void dial_lost(struct dial *dl, struct peer *p, bool was_up)
{
	if (!dl || dl->peer != p)
		return;
	dl->peer = NULL;
	if (was_up)
		dl->backoff = BACKOFF_MIN;
	dl->failures = was_up ? 0 : dl->failures + 1;
	dial_schedule_retry(dl);
	/* A single failure may only mean that both sides dialled at the same time. */
	if (dl->failures > 1)
		link_failed(dl->node);
}
