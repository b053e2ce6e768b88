/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The addresses and ports of a TCP connection or a datagram, as one of its ends sees them. IPv4
 * addresses are mapped into IPv6. The structure has no padding and travels in messages as it is.
 */
#ifndef MOSIX_COMMON_NET_FLOW_H
#define MOSIX_COMMON_NET_FLOW_H

#include <netinet/in.h>
#include <stdint.h>
#include <string.h>

struct flow {
	struct in6_addr local, remote;
	uint16_t local_port, remote_port; /* in network byte order */
};

union socket_address {
	struct sockaddr sa;
	struct sockaddr_in in;
	struct sockaddr_in6 in6;
};

/* Maps the four bytes at @ipv4 into IPv6. */
static inline struct in6_addr address_mapped(const void *ipv4)
{
	struct in6_addr a = {.s6_addr = {[10] = 0xff, [11] = 0xff}};

	memcpy(a.s6_addr + 12, ipv4, 4);
	return a;
}

static inline struct in6_addr address_of(int family, const void *bytes)
{
	struct in6_addr a = address_mapped(bytes);

	if (family == AF_INET6)
		memcpy(&a, bytes, sizeof(a));
	return a;
}

static inline bool address_is_loopback(const struct in6_addr *a)
{
	return IN6_IS_ADDR_V4MAPPED(a) ? a->s6_addr[12] == IN_LOOPBACKNET : IN6_IS_ADDR_LOOPBACK(a);
}

static inline bool address_is_link_local(const struct in6_addr *a)
{
	return IN6_IS_ADDR_V4MAPPED(a) ? a->s6_addr[12] == 169 && a->s6_addr[13] == 254
				       : IN6_IS_ADDR_LINKLOCAL(a);
}

static inline bool address_is_any(const struct in6_addr *a)
{
	return IN6_IS_ADDR_V4MAPPED(a) ? !a->s6_addr32[3] : IN6_IS_ADDR_UNSPECIFIED(a);
}

/* Returns the address in @a. The port is at the same place, in.sin_port, in both families. */
static inline struct in6_addr socket_address_ip(const union socket_address *a)
{
	return a->sa.sa_family == AF_INET ? address_mapped(&a->in.sin_addr) : a->in6.sin6_addr;
}

/* Returns an AF_INET address if @ip is a mapped one, and else an AF_INET6 address. */
static inline union socket_address socket_address_make(const struct in6_addr *ip, uint16_t port)
{
	union socket_address a = {.in6 = {.sin6_family = AF_INET6, .sin6_port = port}};

	if (IN6_IS_ADDR_V4MAPPED(ip)) {
		a.in.sin_family = AF_INET;
		a.in.sin_addr.s_addr = ip->s6_addr32[3];
	} else {
		a.in6.sin6_addr = *ip;
	}
	return a;
}

static inline int flow_family(const struct flow *f)
{
	return IN6_IS_ADDR_V4MAPPED(&f->local) ? AF_INET : AF_INET6;
}

/* Returns the same flow as its other end sees it. */
static inline struct flow flow_reversed(const struct flow *f)
{
	return (struct flow){f->remote, f->local, f->remote_port, f->local_port};
}

/* True if both ends are in the same network namespace. */
static inline bool flow_is_internal(const struct flow *f)
{
	return address_is_loopback(&f->remote) || address_is_loopback(&f->local) ||
	       IN6_ARE_ADDR_EQUAL(&f->local, &f->remote);
}

#endif
