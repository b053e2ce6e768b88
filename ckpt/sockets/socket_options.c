/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the socket options and multicast memberships that criu loses. Only values that differ
 * from those of a new socket travel.
 */
#include <errno.h>
#include <fcntl.h>
#include <netinet/udp.h>
#include <stdio.h>

#include "ckpt/sockets/sockets_priv.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"

#define VALUE_MAX 16
#define GROUPS_MAX 256
#define GROUPS_FILE_MAX (1u << 20)

static const struct {
	int level, name;
} options[] = {
	{IPPROTO_TCP, TCP_CONGESTION},
	{IPPROTO_TCP, TCP_DEFER_ACCEPT},
	{IPPROTO_TCP, TCP_FASTOPEN},
	{IPPROTO_TCP, TCP_INQ},
	{IPPROTO_TCP, TCP_LINGER2},
	{IPPROTO_TCP, TCP_NOTSENT_LOWAT},
	{IPPROTO_TCP, TCP_SYNCNT},
	{IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS},
	{IPPROTO_TCP, TCP_USER_TIMEOUT},
	{IPPROTO_UDP, UDP_GRO},
	{IPPROTO_UDP, UDP_SEGMENT},
	{SOL_SOCKET, SO_MAX_PACING_RATE},
	{SOL_SOCKET, SO_PEEK_OFF},
	{SOL_SOCKET, SO_RXQ_OVFL},
	{SOL_SOCKET, SO_TIMESTAMP},
	{SOL_SOCKET, SO_TIMESTAMPING},
	{SOL_SOCKET, SO_TIMESTAMPNS},
	{SOL_SOCKET, SO_ZEROCOPY},
	{IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT},
	{IPPROTO_IP, IP_MINTTL},
	{IPPROTO_IP, IP_MTU_DISCOVER},
	{IPPROTO_IP, IP_MULTICAST_ALL},
	{IPPROTO_IP, IP_MULTICAST_LOOP},
	{IPPROTO_IP, IP_MULTICAST_TTL},
	{IPPROTO_IP, IP_PKTINFO}, /* criu keeps this and the last two for IPv4 sockets only */
	{IPPROTO_IP, IP_RECVERR},
	{IPPROTO_IP, IP_RECVORIGDSTADDR},
	{IPPROTO_IP, IP_RECVTOS},
	{IPPROTO_IP, IP_RECVTTL},
	{IPPROTO_IP, IP_TOS},
	{IPPROTO_IP, IP_TTL},
	{IPPROTO_IPV6, IPV6_DONTFRAG},
	{IPPROTO_IPV6, IPV6_MTU_DISCOVER},
	{IPPROTO_IPV6, IPV6_MULTICAST_HOPS},
	{IPPROTO_IPV6, IPV6_MULTICAST_LOOP},
	{IPPROTO_IPV6, IPV6_RECVERR},
	{IPPROTO_IPV6, IPV6_RECVHOPLIMIT},
	{IPPROTO_IPV6, IPV6_RECVORIGDSTADDR},
	{IPPROTO_IPV6, IPV6_RECVTCLASS},
	{IPPROTO_IPV6, IPV6_TCLASS},
	{IPPROTO_IPV6, IPV6_UNICAST_HOPS},
};

#define OPTIONS ARRAY_SIZE(options)

struct option_value {
	socklen_t len; /* 0: the socket has no such option */
	uint8_t bytes[VALUE_MAX];
};

static struct option_value read_value(int fd, size_t option)
{
	struct option_value v = {.len = VALUE_MAX};

	if (getsockopt(fd, options[option].level, options[option].name, v.bytes, &v.len) < 0)
		v.len = 0;
	return v;
}

static int add_option(const struct job_socket *s, int level, int name, void *value, size_t len,
		      Sockets__State *to)
{
	Sockets__Option o = SOCKETS__OPTION__INIT;

	o.has_pid = o.has_fd = o.has_level = o.has_name = o.has_value = true;
	o.pid = s->pid;
	o.fd = s->number;
	o.level = level;
	o.name = name;
	o.value = (ProtobufCBinaryData){len, value};
	return MSG_APPEND(to, options, &o) ? 0 : -ENOMEM;
}

/* Saves the options of all sockets of one kind. */
static int read_kind(const struct job_sockets *all, int family, bool tcp, Sockets__State *to)
{
	_cleanup_fd_ int fresh = -1;
	struct option_value usual[OPTIONS];
	int r = 0;

	for (const struct job_socket *s = all->list; r == 0 && s < all->list + all->count; s++) {
		if (s->family != family || s->tcp != tcp)
			continue;
		if (fresh < 0) {
			fresh = socket(family, (tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0);
			if (fresh < 0)
				return -errno;
			for (size_t i = 0; i < OPTIONS; i++)
				usual[i] = read_value(fresh, i);
		}
		for (size_t i = 0; r == 0 && i < OPTIONS; i++) {
			struct option_value v = usual[i].len ? read_value(s->fd, i) : usual[i];

			if (v.len && memcmp(v.bytes, usual[i].bytes, VALUE_MAX) != 0)
				r = add_option(s, options[i].level, options[i].name, v.bytes, v.len,
					       to);
		}
	}
	return r;
}

/* ------------------------------------------------------------------ multicast */

/* Parses a line of /proc/net/igmp, where a line with the device precedes those of its groups. */
static bool parse_group4(const char *line, struct group_req *g)
{
	struct sockaddr_in a = {.sin_family = AF_INET};

	if (line[0] != '\t') {
		g->gr_interface = (uint32_t)number_after(line, "", 10);
		return false;
	}
	a.sin_addr.s_addr = (uint32_t)number_after(line, "", 16);
	memcpy(&g->gr_group, &a, sizeof(a));
	return true;
}

/* Parses a line of /proc/net/igmp6, such as "1 lo ff020000000000000000000000000001 …". */
static bool parse_group6(const char *line, struct group_req *g)
{
	struct sockaddr_in6 a = {.sin6_family = AF_INET6};
	char hex[33] = "";

	if (sscanf(line, "%u %*s %32s", &g->gr_interface, hex) != 2)
		return false;
	for (size_t i = 0; i < sizeof(a.sin6_addr); i++)
		if (sscanf(hex + 2 * i, "%2hhx", &a.sin6_addr.s6_addr[i]) != 1)
			return false;
	memcpy(&g->gr_group, &a, sizeof(a));
	return true;
}

/* Linux lists the groups of a namespace, and tells a socket's filter only for a group it is in. */
static int read_members(const struct job_sockets *all, int level, struct group_req *g,
			Sockets__State *to)
{
	int r = 0;

	for (const struct job_socket *s = all->list; r == 0 && s < all->list + all->count; s++) {
		struct group_filter f = {.gf_interface = g->gr_interface, .gf_group = g->gr_group};
		socklen_t len = sizeof(f);

		if (!s->tcp && getsockopt(s->fd, level, MCAST_MSFILTER, &f, &len) == 0)
			r = add_option(s, level, MCAST_JOIN_GROUP, g, sizeof(*g), to);
	}
	return r;
}

static int read_groups(const struct job_sockets *all, int level, Sockets__State *to)
{
	const char *path =
		level == IPPROTO_IP ? "/proc/thread-self/net/igmp" : "/proc/thread-self/net/igmp6";
	_cleanup_free_ char *text = NULL;
	struct group_req g = {0};
	char *rest, *line;
	int r = 0, groups = 0;

	if (file_read_at(AT_FDCWD, path, GROUPS_FILE_MAX, &text, NULL) < 0)
		return 0; /* the kernel has no multicast of this family */
	for (rest = text; r == 0 && (line = strsep(&rest, "\n"));)
		if (level == IPPROTO_IP ? parse_group4(line, &g) : parse_group6(line, &g))
			r = ++groups > GROUPS_MAX ? -E2BIG : read_members(all, level, &g, to);
	return r;
}

/* ------------------------------------------------------------------ all options */

int options_read(const struct job_sockets *s, Sockets__State *to)
{
	int r = 0;

	if (!s->count)
		return 0;
	for (int kind = 0; r == 0 && kind < 4; kind++)
		r = read_kind(s, kind & 1 ? AF_INET6 : AF_INET, kind & 2, to);
	if (r == 0)
		r = read_groups(s, IPPROTO_IP, to);
	return r < 0 ? r : read_groups(s, IPPROTO_IPV6, to);
}

/* We set options as root, so accept only those that options_read() can have sent. */
static bool is_carried(const Sockets__Option *o)
{
	for (size_t i = 0; i < OPTIONS; i++)
		if (options[i].level == o->level && options[i].name == o->name)
			return true;
	return (o->level == IPPROTO_IP || o->level == IPPROTO_IPV6) && o->name == MCAST_JOIN_GROUP;
}

void options_put_back(const struct job_sockets *s, const Sockets__State *from)
{
	for (size_t i = 0; i < from->n_options; i++) {
		const Sockets__Option *o = from->options[i];
		const struct job_socket *at = job_sockets_find(s, o->pid, o->fd);

		if (at && is_carried(o))
			(void)setsockopt(at->fd, o->level, o->name, o->value.data,
					 (socklen_t)o->value.len);
	}
}
