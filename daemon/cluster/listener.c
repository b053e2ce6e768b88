/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Accepts TCP connections and routes each by its preamble (listener.h). Nobody is authenticated
 * yet, so it limits the time for the preamble and the number of waiting connections, in total and
 * per address. Also runs mosix-handshake, which reads what follows the preamble.
 */
#include "daemon/cluster/listener.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/handshake.h"
#include "common/net/preamble.h"
#include "daemon/base/acceptor.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/confined_helper.h"
#include "daemon/cluster/invite.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/peer.h"

#define PREAMBLE_SECONDS TEST_NUMBER("listener/preamble-seconds", 5)
#define WAITING_MAX 256 /* connections that have yet to send a preamble or Hello */
#define WAITING_PER_ADDRESS 16

/* An accepted connection whose preamble has not arrived completely. */
struct incoming_conn {
	struct mosixd *d;
	struct in_addr addr;
	struct ev_timer deadline;
	uint8_t buf[PREAMBLE_SIZE];
	size_t got; /* bytes in @buf */
	int fd;
	struct incoming_conn *prev, *next;
};

struct listener {
	struct acceptor acceptor;
	/*
	 * An epoll set of the waiting sockets. libev never takes a socket out of its own set, and
	 * rebuilds all of that when one that has gone to another process has an event.
	 */
	struct ev_io readable;
	struct incoming_conn *waiting;
	unsigned int count; /* length of @waiting */
	struct confined_helper *handshakes;
};

static void unwatch(const struct incoming_conn *w)
{
	if (w->fd >= 0)
		(void)epoll_ctl(w->d->listener->readable.fd, EPOLL_CTL_DEL, w->fd, NULL);
}

/* Frees @w and closes its socket, unless the caller has stolen it. */
static void incoming_conn_free(struct incoming_conn *w)
{
	struct listener *l = w->d->listener;

	unwatch(w);
	ev_timer_stop(w->d->loop, &w->deadline);
	DL_DELETE(l->waiting, w);
	l->count--;
	fd_close(w->fd);
	free(w);
}

static void route_connection(struct incoming_conn *w, const struct preamble *p)
{
	switch (p->kind) {
	case PREAMBLE_PEER:
		peer_accept(w->d, steal_fd(&w->fd), w->addr);
		break;
	case PREAMBLE_BULK:
	case PREAMBLE_MFS:
	case PREAMBLE_RELAY:
		/*
		 * A subscriber steals the descriptor: copies/subscriptions.c for images,
		 * mfs/subscriptions.c for the file system, network/subscriptions.c for the relay.
		 * If none does, incoming_conn_free() closes it.
		 */
		PUBLISH(w->d, connection, w->d, p, &w->fd);
		break;
	case PREAMBLE_JOIN:
		invite_accept(w->d, p->token, steal_fd(&w->fd));
		break;
	}
}

static void read_preamble(struct incoming_conn *w)
{
	struct preamble p;
	ssize_t n;

	n = recv(w->fd, w->buf + w->got, sizeof(w->buf) - w->got, 0);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n > 0) {
		w->got += (size_t)n;
		if (w->got < sizeof(w->buf))
			return;
		unwatch(w);
		if (preamble_unpack(w->buf, &p) == 0)
			route_connection(w, &p);
	}
	incoming_conn_free(w);
}

static void listener_on_readable(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct epoll_event events[WAITING_MAX];
	const int count = epoll_wait(io->fd, events, WAITING_MAX, 0);

	for (int i = 0; i < count; i++)
		read_preamble(events[i].data.ptr);
}

static void incoming_conn_on_deadline(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	incoming_conn_free(t->data);
}

/*
 * Returns true if a connection from @addr must be refused. Known nodes are exempt from the total
 * limit, so that strangers cannot lock them out.
 */
static bool has_too_many_waiting(struct mosixd *d, struct in_addr addr)
{
	unsigned int all, n = peer_count_waiting(d, addr, &all);
	struct incoming_conn *w;

	if (d->listener->count + all >= WAITING_MAX && !nodes_find_addr(d, addr))
		return true;
	DL_FOREACH (d->listener->waiting, w)
		n += w->addr.s_addr == addr.s_addr;
	return n >= WAITING_PER_ADDRESS;
}

static void listener_on_accepted(void *arg, int fd, struct in_addr addr)
{
	struct mosixd *d = arg;
	struct incoming_conn *w = has_too_many_waiting(d, addr) ? NULL : calloc(1, sizeof(*w));
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = w};

	if (!w || epoll_ctl(d->listener->readable.fd, EPOLL_CTL_ADD, fd, &event) < 0) {
		free(w);
		fd_close(fd);
		return;
	}
	w->d = d;
	w->fd = fd;
	w->addr = addr;
	timer_start(d->loop, &w->deadline, incoming_conn_on_deadline, w, PREAMBLE_SECONDS, 0.0);
	DL_APPEND(d->listener->waiting, w);
	d->listener->count++;
}

/* Without the socket, root would make handshakes itself. So its name is never missing. */
static int offer_handshakes(struct mosixd *d, struct err *e)
{
	static const struct helper_kind kind = {.name = "mosix-handshake"};
	_cleanup_fd_ int fd = unix_listen(HANDSHAKE_SOCK ".new", 0600);

	if (fd < 0 || rename(HANDSHAKE_SOCK ".new", HANDSHAKE_SOCK) < 0)
		return err_sys(e, fd < 0 ? fd : -errno, "Cannot listen on " HANDSHAKE_SOCK);
	d->listener->handshakes = confined_helper_new(d, &kind, steal_fd(&fd));
	return d->listener->handshakes ? 0 : err_sys(e, -ENOMEM, "Cannot listen");
}

int listener_new(struct mosixd *d, struct err *e)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(d->config.conf.port)};
	struct listener *l;
	_cleanup_fd_ int set = epoll_create1(EPOLL_CLOEXEC);
	int fd;

	if (set < 0)
		return err_sys(e, -errno, "Cannot listen");
	fd = tcp_listen(&at, 128);
	if (fd < 0)
		return err_sys(e, fd, "Cannot listen on TCP port %u (see [node] port in %s)",
			       d->config.conf.port, d->config_path);
	l = calloc(1, sizeof(*l));
	if (!l) {
		fd_close(fd);
		return err_sys(e, -ENOMEM, "Cannot listen");
	}
	reader_start(d->loop, &l->readable, listener_on_readable, l, steal_fd(&set));
	acceptor_start(&l->acceptor, d->loop, fd, listener_on_accepted, d);
	d->listener = l;
	return offer_handshakes(d, e);
}

void listener_free(struct mosixd *d)
{
	struct listener *l = d->listener;

	if (!l)
		return;
	while (l->waiting)
		incoming_conn_free(l->waiting);
	acceptor_close(&l->acceptor, d->loop);
	confined_helper_leave(l->handshakes);
	ev_io_stop(d->loop, &l->readable);
	fd_close(l->readable.fd);
	free(l);
	d->listener = NULL;
}
