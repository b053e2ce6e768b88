/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Relays the job's queries, and delivers their replies; see name_queries.h. */
#include "job/guest/tether/name_queries.h"

#include <errno.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "job/carried/private_net.h"
#include "job/guest/carried/socket_calls.h"
#include "job/guest/event_loop.h"

#define ROUTES 1024
/* All jobs share the link to home, so we pause after each burst. */
#define BURST 64
#define PAUSE_SECONDS 0.01
#define QUEUE_BYTES (1 << 20)

/* Where the reply to a query goes. */
struct route {
	uint64_t serial;
	union socket_address server, client;
	int fd; /* the server's socket in the private net, or -1 */
};

static int ask_home(struct name_queries *q, struct route route, const struct dns_query *query,
		    size_t len)
{
	if (!q->routes && !(q->routes = calloc(ROUTES, sizeof(*q->routes))))
		return -ENOBUFS;
	route.serial = ++q->serial;
	route.server = query->server;
	q->routes[route.serial % ROUTES] = route;
	daemon_ask_names(q->daemon, MOSIX__LOOKUP_KIND__LOOKUP_DNS, route.serial, query,
			 offsetof(struct dns_query, bytes) + len);
	return 0;
}

/* ------------------------------------------------------------------ connected sockets */

static int open_socket(int family, bool is_nonblocking)
{
	struct private_net *net = private_net_common();
	const int type = SOCK_DGRAM | (is_nonblocking ? SOCK_NONBLOCK : 0);
	const int fd = net ? private_net_socket(net, family, type) : -ENOBUFS;

	private_net_unref(net);
	return fd;
}

static void on_pause_over(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct name_queries *q = w->data;

	for (size_t i = 0; i < q->server_count; i++)
		ev_io_start(loop, &q->servers[i].io);
}

static void on_query(struct ev_loop *loop, ev_io *w, int revents)
{
	struct name_queries *q = w->data;
	struct dns_query query = {.server = ((const struct name_server *)w)->address};
	struct route route = {.fd = w->fd};
	socklen_t size = sizeof(route.client);
	const ssize_t len =
		recvfrom(w->fd, query.bytes, sizeof(query.bytes), 0, &route.client.sa, &size);

	if (len < 0 || ask_home(q, route, &query, (size_t)len) < 0 || q->serial % BURST)
		return;
	ev_io_stop(loop, w);
	ev_timer_stop(loop, &q->pause);
	ev_timer_init(&q->pause, on_pause_over, PAUSE_SECONDS, 0);
	q->pause.data = q;
	ev_timer_start(loop, &q->pause);
}

static int listen_at(struct name_queries *q, const union socket_address *a)
{
	const struct in6_addr wanted = socket_address_ip(a);
	struct name_server *s = q->servers;
	_cleanup_fd_ int fd = -1;

	for (; s < q->servers + q->server_count; s++) {
		const struct in6_addr ip = socket_address_ip(&s->address);

		if (IN6_ARE_ADDR_EQUAL(&ip, &wanted))
			return 0;
	}
	fd = q->server_count < NAME_SERVERS_MAX ? open_socket(a->sa.sa_family, true) : -ENOBUFS;
	if (fd < 0)
		return fd;
	if (bind(fd, &a->sa, sizeof(*a)) < 0)
		return -errno;
	(void)socket_set_int(fd, SOL_SOCKET, SO_RCVBUFFORCE, QUEUE_BYTES);
	s->address = *a;
	ev_io_init(&s->io, on_query, -1, 0);
	s->io.data = q;
	watch_io(&s->io, steal_fd(&fd), EV_READ);
	q->server_count++;
	return 0;
}

static int replace_socket(const struct call *c, const struct name_query *old)
{
	_cleanup_fd_ int fd = open_socket(old->client.sa.sa_family, old->is_nonblocking);

	if (fd < 0)
		return fd;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &old->timeout, sizeof(old->timeout));
	return socket_call_replace(&(struct socket_call){c->listener, c->id, .what = &c->what}, fd,
				   old->closes_on_exec);
}

int name_queries_take(struct name_queries *q, const struct call *c, const struct name_query *what)
{
	int r;

	if (what->len)
		return ask_home(q, (struct route){.client = what->client, .fd = -1}, &what->query,
				MIN(what->len, sizeof(what->query.bytes)));
	r = listen_at(q, &what->query.server);
	return r < 0 || what->is_replaced ? r : replace_socket(c, what);
}

/* ------------------------------------------------------------------------------ replies */

/* The node's own server may have the sender's port, so this takes a raw socket. */
static void forge_reply(const struct route *r, const ProtobufCBinaryData *reply)
{
	struct udphdr head = {.source = r->server.in.sin_port,
			      .dest = r->client.in.sin_port,
			      .len = htons((uint16_t)(sizeof(head) + reply->len))};
	struct iovec parts[] = {{&head, sizeof(head)}, {reply->data, reply->len}};
	union socket_address from = r->server, to = r->client;
	_cleanup_fd_ int fd =
		socket(from.sa.sa_family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_UDP);

	from.in.sin_port = to.in.sin_port = 0;
	if (from.sa.sa_family == AF_INET6)
		(void)socket_set_int(fd, IPPROTO_IPV6, IPV6_CHECKSUM,
				     offsetof(struct udphdr, check));
	if (fd >= 0 && bind(fd, &from.sa, sizeof(from)) == 0)
		(void)sendmsg(
			fd,
			&(struct msghdr){&to, sizeof(to), parts, .msg_iovlen = ARRAY_SIZE(parts)},
			0);
}

void name_queries_on_reply(const struct name_queries *q, const Mosix__NameLookup *m)
{
	struct route *r = q->routes ? &q->routes[m->serial % ROUTES] : nullptr;

	if (!r || !m->serial || r->serial != m->serial)
		return;
	r->serial = 0;
	if (r->fd < 0)
		forge_reply(r, &m->data);
	else
		(void)sendto(r->fd, m->data.data, m->data.len, 0, &r->client.sa, sizeof(r->client));
}
