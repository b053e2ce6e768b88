/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the unread datagrams of a job's UDP sockets, which criu would drop: reads them at the
 * source, and sends them again, in their senders' names, at the destination.
 */
#include <errno.h>
#include <poll.h>

#include "ckpt/sockets/sockets_priv.h"
#include "common/fd.h"
#include "common/net/job_address.h"

/* Guesses the address to which a datagram was sent, for a socket that listens on all addresses. */
static struct in6_addr receiver_for(const struct in6_addr *sender, uint32_t address)
{
	const uint32_t ipv4 = htonl(address);

	if (address_is_loopback(sender))
		return *sender;
	return IN6_IS_ADDR_V4MAPPED(sender) ? address_mapped(&ipv4) : job_address_ipv6(address);
}

static int take_from_socket(int fd, uint32_t address, Sockets__State *to)
{
	static uint8_t buf[IP_PAYLOAD_MAX];
	Sockets__Datagram d = SOCKETS__DATAGRAM__INIT;
	struct flow bound, flow;
	int r = socket_flow(fd, &bound);

	d.has_flow = d.has_data = true;
	d.flow = (ProtobufCBinaryData){sizeof(flow), (uint8_t *)&flow};
	while (r == 0 && fd_poll(fd, POLLIN, 0) & POLLIN) {
		union socket_address from = {0};
		socklen_t len = sizeof(from);
		const ssize_t n = recvfrom(fd, buf, sizeof(buf), MSG_DONTWAIT, &from.sa, &len);

		if (n < 0 && errno == EAGAIN)
			break;
		if (n < 0)
			continue; /* it has reported the failure of an earlier send */
		flow = bound;
		flow.remote = socket_address_ip(&from);
		flow.remote_port = from.in.sin_port;
		if (address_is_any(&flow.local))
			flow.local = receiver_for(&flow.remote, address);
		d.data = (ProtobufCBinaryData){(size_t)n, buf};
		r = MSG_APPEND(to, datagrams, &d) ? 0 : -ENOMEM;
	}
	return r;
}

int datagrams_take(const struct job_sockets *s, uint32_t address, Sockets__State *to)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < s->count; i++)
		if (!s->list[i].tcp)
			r = take_from_socket(s->list[i].fd, address, to);
	return r;
}

int datagrams_put_back(const Sockets__State *from)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < from->n_datagrams; i++) {
		const Sockets__Datagram *d = from->datagrams[i];
		struct ip_packet p = {
			.protocol = IPPROTO_UDP, .data = d->data.data, .len = d->data.len};

		r = state_flow(&d->flow, &p.flow);
		if (r == 0)
			r = socket_inject(&p);
	}
	return r;
}
