/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces the job's socket, and relays its queries and their replies; see name_queries.h. */
#include "job/guest/tether/name_queries.h"

#include <errno.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "job/carried/private_net.h"
#include "job/guest/carried/socket_calls.h"
#include "job/guest/event_loop.h"
#include "job/names/dns.h"

#define QUERIES_PER_SECOND 1000 /* all jobs share the link to home */

static int open_socket(int family, bool is_nonblocking)
{
	struct private_net *net = private_net_common();
	const int type = SOCK_DGRAM | (is_nonblocking ? SOCK_NONBLOCK : 0);
	const int fd = net ? private_net_socket(net, family, type) : -ENOBUFS;

	private_net_unref(net);
	return fd;
}

static void on_query(struct ev_loop *loop, ev_io *w, int revents)
{
	struct name_queries *q = w->data;
	struct dns_query query = {.route.server = ((const struct name_server *)w)->address};
	const ssize_t len =
		recvfrom(w->fd, query.bytes, sizeof(query.bytes), 0, &query.route.client.sa,
			 &(socklen_t){sizeof(query.route.client)});
	Mosix__NameLookup m = MOSIX__NAME_LOOKUP__INIT;

	if (ev_now(loop) >= q->recent_until) {
		q->recent_until = ev_now(loop) + 1;
		q->recent = 0;
	}
	if (len < 0 || ++q->recent > QUERIES_PER_SECOND)
		return;
	m.has_job = m.has_gen = m.has_serial = m.has_data = m.has_is_dns = m.is_dns = true;
	m.job = q->copy->job;
	m.gen = q->copy->gen;
	m.serial = ++q->serial;
	m.data = (ProtobufCBinaryData){sizeof(query.route) + (size_t)len, (uint8_t *)&query};
	daemon_send(q->daemon, MOSIX__MSG_TYPE__MSG_NAME_REQUEST, &m.base);
}

static const struct name_server *find_server(const struct name_queries *q,
					     const union socket_address *a)
{
	const struct in6_addr wanted = socket_address_ip(a);

	for (const struct name_server *s = q->servers; s < q->servers + q->server_count; s++) {
		const struct in6_addr ip = socket_address_ip(&s->address);

		if (IN6_ARE_ADDR_EQUAL(&ip, &wanted))
			return s;
	}
	return nullptr;
}

static int listen_at(struct name_queries *q, const union socket_address *a)
{
	_cleanup_fd_ int fd =
		q->server_count < NAME_SERVERS_MAX ? open_socket(a->sa.sa_family, true) : -ENOBUFS;
	struct name_server *s = q->servers + q->server_count;

	if (fd < 0)
		return fd;
	if (bind(fd, &a->sa, sizeof(*a)) < 0)
		return -errno;
	s->address = *a;
	ev_io_init(&s->io, on_query, -1, 0);
	s->io.data = q;
	watch_io(&s->io, steal_fd(&fd), EV_READ);
	q->server_count++;
	return 0;
}

static int replace_socket(const struct call *c)
{
	const struct query_socket *old = &c->verdict.query;
	_cleanup_fd_ int fd = open_socket(old->family, old->is_nonblocking);

	if (fd < 0)
		return fd;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &old->timeout, sizeof(old->timeout));
	return socket_call_replace(&(struct socket_call){c->listener, c->id, .what = &c->what}, fd,
				   old->closes_on_exec);
}

int name_queries_admit(struct name_queries *q, const struct call *c)
{
	const struct query_socket *s = &c->verdict.query;
	const int r = find_server(q, &s->server) ? 0 : listen_at(q, &s->server);

	return r < 0 || s->is_replaced ? r : replace_socket(c);
}

void name_queries_on_reply(const struct name_queries *q, const Mosix__NameLookup *m)
{
	const struct name_server *s;
	struct dns_route route;

	if (m->data.len < sizeof(route))
		return;
	memcpy(&route, m->data.data, sizeof(route));
	s = find_server(q, &route.server);
	if (s)
		(void)sendto(s->io.fd, m->data.data + sizeof(route), m->data.len - sizeof(route), 0,
			     &route.client.sa, sizeof(route.client));
}
