/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Passes the name lookups of jobs on to a resolver that only this node can reach, such as
 * systemd-resolved (common/config/resolver.h). It listens at the gateway address for UDP and TCP,
 * and copies bytes without reading them.
 */
#include <errno.h>
#include <fcntl.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/config/resolver.h"
#include "common/fd.h"
#include "common/log.h"
#include "relay/privileged.h"
#include "relay/relay.h"

#define LOOKUPS_MAX 1024
#define LOOKUP_SECONDS 10.0

struct name_service {
	struct relay *relay;
	struct ev_io udp, tcp;
	struct lookup *lookups; /* the oldest first */
	unsigned int count;
};

/* One datagram and its answer, or one connection. */
struct lookup {
	struct name_service *service;
	struct sockaddr_in asker;
	struct ev_io client, server; /* the client's fd is -1 for UDP */
	struct ev_timer deadline;
	struct lookup *prev, *next;
};

static uint8_t buffer[IP_PAYLOAD_MAX];

static void close_watcher(struct name_service *s, struct ev_io *io)
{
	ev_io_stop(s->relay->loop, io);
	ev_io_set(io, fd_close(io->fd), EV_READ);
}

static void lookup_free(struct lookup *l)
{
	struct name_service *s = l->service;

	close_watcher(s, &l->client);
	close_watcher(s, &l->server);
	ev_timer_stop(s->relay->loop, &l->deadline);
	DL_DELETE(s->lookups, l);
	s->count--;
	free(l);
}

static void lookup_on_deadline(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	lookup_free(t->data);
}

/* A message fits into an empty socket, so a short write means that the reader is stuck. */
static void lookup_on_input(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct lookup *l = io->data;
	const int other = io == &l->server ? l->client.fd : l->server.fd;
	ssize_t n;

	if (revents & EV_WRITE) {
		/* The connection to the server is up. */
		ev_io_stop(loop, io);
		ev_io_modify(io, EV_READ);
		ev_io_start(loop, io);
		ev_io_start(loop, &l->client);
		return;
	}
	n = recv(io->fd, buffer, sizeof(buffer), 0);
	if (n < 0 && errno == EAGAIN)
		return;
	if (n > 0 && other < 0)
		(void)sendto(l->service->udp.fd, buffer, (size_t)n, 0, (struct sockaddr *)&l->asker,
			     sizeof(l->asker));
	if (n <= 0 || other < 0 || send(other, buffer, (size_t)n, MSG_NOSIGNAL) != n)
		lookup_free(l);
}

/* Reads resolv.conf each time, because it changes when the node changes networks. */
static int connect_to_server(int type)
{
	_cleanup_free_ char *text = NULL;
	union socket_address at;
	_cleanup_fd_ int fd = -1;

	if (file_read_at(AT_FDCWD, RESOLVER_FILE, RESOLVER_MAX, &text, NULL) < 0)
		return -1;
	resolver_find_server(text, &at);
	fd = socket(at.sa.sa_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || (connect(fd, &at.sa, sizeof(at)) < 0 && errno != EINPROGRESS))
		return -1;
	return steal_fd(&fd);
}

/* A job that floods the table pushes out its own lookups first. */
static void make_room(struct name_service *s, const struct sockaddr_in *asker)
{
	struct lookup *own;

	LL_SEARCH_SCALAR(s->lookups, own, asker.sin_addr.s_addr, asker->sin_addr.s_addr);
	lookup_free(own ? own : s->lookups);
}

/* Takes @client, a TCP connection or -1. Returns NULL on failure. */
static struct lookup *lookup_new(struct name_service *s, int client,
				 const struct sockaddr_in *asker)
{
	const int server = connect_to_server(client < 0 ? SOCK_DGRAM : SOCK_STREAM);
	struct lookup *l = server < 0 ? NULL : calloc(1, sizeof(*l));

	if (!l) {
		fd_close(client);
		fd_close(server);
		return NULL;
	}
	if (s->count == LOOKUPS_MAX)
		make_room(s, asker);
	l->service = s;
	l->asker = *asker;
	ev_io_init(&l->client, lookup_on_input, client, EV_READ);
	ev_io_init(&l->server, lookup_on_input, server, client < 0 ? EV_READ : EV_WRITE);
	ev_timer_init(&l->deadline, lookup_on_deadline, LOOKUP_SECONDS, 0.0);
	l->client.data = l->server.data = l->deadline.data = l;
	ev_io_start(s->relay->loop, &l->server);
	ev_timer_start(s->relay->loop, &l->deadline);
	DL_APPEND(s->lookups, l);
	s->count++;
	return l;
}

static void on_datagram(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct sockaddr_in from;
	socklen_t len = sizeof(from);
	const ssize_t n =
		recvfrom(io->fd, buffer, sizeof(buffer), 0, (struct sockaddr *)&from, &len);
	struct lookup *l = n > 0 ? lookup_new(io->data, -1, &from) : NULL;

	if (l)
		(void)send(l->server.fd, buffer, (size_t)n, 0);
}

static void on_connection(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct sockaddr_in from = {0};
	socklen_t len = sizeof(from);
	const int fd =
		accept4(io->fd, (struct sockaddr *)&from, &len, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd >= 0)
		(void)lookup_new(io->data, fd, &from);
}

static void listen_at_gateway(struct name_service *s, struct ev_io *io, int type)
{
	int fd;

	close_watcher(s, io);
	fd = privileged_listen_for_lookups(type, pool_gateway(s->relay->pool));
	if (fd < 0) {
		log_warn("mosix-relay: cannot answer the name lookups of jobs at port %d: %s",
			 GATEWAY_DNS_PORT, strerror(-fd));
		return;
	}
	ev_io_set(io, fd, EV_READ);
	ev_io_start(s->relay->loop, io);
}

void name_service_start(struct relay *r)
{
	struct name_service *s = r->names;

	if (!s) {
		s = r->names = calloc(1, sizeof(*s));
		if (!s)
			return;
		s->relay = r;
		ev_io_init(&s->udp, on_datagram, -1, EV_READ);
		ev_io_init(&s->tcp, on_connection, -1, EV_READ);
		s->udp.data = s->tcp.data = s;
	}
	listen_at_gateway(s, &s->udp, SOCK_DGRAM);
	listen_at_gateway(s, &s->tcp, SOCK_STREAM);
}
