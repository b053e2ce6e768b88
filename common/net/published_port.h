/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses, checks and prints the ports that jobs publish, in the notation of container engines:
 * [[HOST-ADDRESS:]HOST-PORT:]PORT[/tcp|/udp]. IPv6 addresses stand in brackets, and ports may be
 * ranges such as 8000-8009.
 */
#ifndef MOSIX_COMMON_NET_PUBLISHED_PORT_H
#define MOSIX_COMMON_NET_PUBLISHED_PORT_H

#include <netinet/in.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

#define PUBLISHED_PORTS_MAX 256 /* of one job */
#define HOME_PORTS_MAX 16       /* likewise */

/* Adds the ports in @text to @to, which owns them as an unpacked message does. */
int published_port_parse(Mosix__JobNetwork *to, const char *text, struct err *e);

/* Returns 0, or -EINVAL with a message for the user. */
int published_port_check(const Mosix__PublishedPort *p, struct err *e);

/* Returns AF_INET or AF_INET6, or AF_UNSPEC if the port is published on all addresses. */
int published_port_family(const Mosix__PublishedPort *p);
/* Returns the host address, mapped into IPv6. */
struct in6_addr published_port_host(const Mosix__PublishedPort *p);

struct port_text {
	char s[INET6_ADDRSTRLEN + 32];
};

/* Formats the host address without brackets; "" for all addresses. */
struct port_text published_port_host_text(const Mosix__PublishedPort *p);
/* Formats a port as the user would type it, such as "127.0.0.1:5353:53/udp". */
struct port_text published_port_text(const Mosix__PublishedPort *p);

#endif
