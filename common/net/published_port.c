/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses, checks and prints published ports; see published_port.h. */
#include "common/net/published_port.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "common/net/flow.h"
#include "common/net/message.h"
#include "common/number.h"

struct port_range {
	uint32_t first, count;
};

/* Port 0, which means any, cannot begin a range. */
static bool parse_range(const char *text, struct port_range *ret)
{
	uint64_t first, last;

	if (!number_parse_range(text, UINT16_MAX, &first, &last) || (!first && strchr(text, '-')))
		return false;
	*ret = (struct port_range){(uint32_t)first, (uint32_t)(last - first + 1)};
	return true;
}

/* Cuts what follows the last @separator off @text and returns it, or returns NULL. */
static char *cut_last(char *text, char separator)
{
	char *at = strrchr(text, separator);

	if (at)
		*at++ = '\0';
	return at;
}

static bool parse_host(char *text, ProtobufCBinaryData *ret)
{
	const size_t len = strlen(text);

	if (text[0] == '[' && text[len - 1] == ']') {
		text[len - 1] = '\0';
		ret->len = sizeof(struct in6_addr);
		return inet_pton(AF_INET6, text + 1, ret->data) == 1;
	}
	ret->len = sizeof(struct in_addr);
	return inet_pton(AF_INET, strcasecmp(text, "localhost") ? text : "127.0.0.1", ret->data) ==
	       1;
}

/* Parses @text into the first port of its range, and returns the number of ports or 0. */
static uint32_t parse_fields(char *text, Mosix__PublishedPort *p)
{
	const char *protocol = cut_last(text, '/'), *inner = cut_last(text, ':');
	const char *outer = inner ? cut_last(text, ':') : NULL;
	struct port_range job, host = {0};

	p->udp = protocol && !strcasecmp(protocol, "udp");
	if (protocol && !p->udp && strcasecmp(protocol, "tcp") != 0)
		return 0;
	if (outer && !parse_host(text, &p->host))
		return 0;
	outer = outer ? outer : inner ? text : "";
	if (!parse_range(inner ? inner : text, &job) || (*outer && !parse_range(outer, &host)))
		return 0;
	p->port = job.first;
	p->host_port = host.first;
	return host.first && host.count != job.count ? 0 : job.count;
}

int published_port_parse(Mosix__JobNetwork *to, const char *text, struct err *e)
{
	Mosix__PublishedPort p = MOSIX__PUBLISHED_PORT__INIT;
	uint32_t count = 0;
	struct in6_addr host;
	char copy[128];
	int r;

	p.has_host = p.has_host_port = p.has_port = p.has_udp = true;
	p.host.data = host.s6_addr;
	if ((size_t)snprintf(copy, sizeof(copy), "%s", text) < sizeof(copy))
		count = parse_fields(copy, &p);
	if (!count)
		return err_set(e, -EINVAL,
			       "'%.128s' is not a port to publish: write it like 8080:80, "
			       "127.0.0.1:5353:53/udp or 7000-7009:7000-7009",
			       text);
	if (to->n_ports + count > PUBLISHED_PORTS_MAX)
		return err_set(e, -EINVAL, "a job can publish at most %d ports",
			       PUBLISHED_PORTS_MAX);
	r = published_port_check(&p, e);
	for (; r == 0 && count; count--) {
		if (!MSG_APPEND(to, ports, &p))
			return err_sys(e, -ENOMEM, "cannot publish %s", text);
		p.port++;
		p.host_port += p.host_port != 0;
	}
	return r;
}

int published_port_family(const Mosix__PublishedPort *p)
{
	if (p->host.len == sizeof(struct in_addr))
		return AF_INET;
	return p->host.len == sizeof(struct in6_addr) ? AF_INET6 : AF_UNSPEC;
}

struct in6_addr published_port_host(const Mosix__PublishedPort *p)
{
	struct in6_addr a = IN6ADDR_ANY_INIT;

	if (published_port_family(p) == AF_INET)
		return address_mapped(p->host.data);
	if (published_port_family(p) == AF_INET6)
		memcpy(&a, p->host.data, sizeof(a));
	return a;
}

int published_port_check(const Mosix__PublishedPort *p, struct err *e)
{
	const struct in6_addr host = published_port_host(p);
	const int family = published_port_family(p);

	if (p->base.n_unknown_fields || (p->host.len && family == AF_UNSPEC) || !p->port ||
	    p->port > UINT16_MAX || p->host_port > UINT16_MAX)
		return err_set(e, -EINVAL, "a published port must be a number from 1 to 65535");
	if (family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&host))
		return err_set(e, -EINVAL,
			       "Linux cannot forward from [%s]; publish the port on an IPv4 "
			       "address, such as 127.0.0.1",
			       published_port_host_text(p).s);
	return 0;
}

struct port_text published_port_host_text(const Mosix__PublishedPort *p)
{
	struct port_text t = {""};

	if (published_port_family(p) != AF_UNSPEC)
		inet_ntop(published_port_family(p), p->host.data, t.s, sizeof(t.s));
	return t;
}

struct port_text published_port_text(const Mosix__PublishedPort *p)
{
	const int family = published_port_family(p);
	struct port_text t;

	snprintf(t.s, sizeof(t.s), "%s%.45s%s%u:%u%s", family == AF_INET6 ? "[" : "",
		 published_port_host_text(p).s,
		 family == AF_INET6  ? "]:"
		 : family == AF_INET ? ":"
				     : "",
		 p->host_port, p->port, p->udp ? "/udp" : "");
	return t;
}
