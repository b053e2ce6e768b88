/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks a socket for its names, state and options; see socket_facts.h. */
#include "job/link/socket_facts.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <string.h>

#include "common/fd.h"
#include "common/pack.h"

/* Checkpoints store the values in this order. */
static const struct option {
	int level, name;
	int buffer_bit; /* the kernel doubles such a size, and tunes one that was never set */
} options[SOCKET_OPTIONS] = {
	{SOL_SOCKET, SO_SNDBUF, SEND_BUFFER_IS_SET},
	{SOL_SOCKET, SO_RCVBUF, RECEIVE_BUFFER_IS_SET},
	{SOL_SOCKET, SO_REUSEADDR, 0},
	{SOL_SOCKET, SO_REUSEPORT, 0},
	{SOL_SOCKET, SO_KEEPALIVE, 0},
	{SOL_SOCKET, SO_LINGER, 0},
	{SOL_SOCKET, SO_OOBINLINE, 0},
	{SOL_SOCKET, SO_RCVLOWAT, 0},
	{SOL_SOCKET, SO_RCVTIMEO, 0},
	{SOL_SOCKET, SO_SNDTIMEO, 0},
	{SOL_SOCKET, SO_PEEK_OFF, 0},
	{IPPROTO_TCP, TCP_NODELAY, 0},
	{IPPROTO_TCP, TCP_CORK, 0},
	{IPPROTO_TCP, TCP_KEEPIDLE, 0},
	{IPPROTO_TCP, TCP_KEEPINTVL, 0},
	{IPPROTO_TCP, TCP_KEEPCNT, 0},
	{IPPROTO_TCP, TCP_USER_TIMEOUT, 0},
	{IPPROTO_TCP, TCP_NOTSENT_LOWAT, 0},
	{IPPROTO_IP, IP_TOS, 0},
	{IPPROTO_IPV6, IPV6_V6ONLY, 0},
};

#define VALUE_BYTES sizeof((struct socket_facts){0}.options[0])

/* Fills the zeroed @ret. Returns the length of the value, or 0 if the socket lacks the option. */
static socklen_t read_option(int fd, const struct option *o, uint8_t ret[VALUE_BYTES])
{
	socklen_t len = VALUE_BYTES;

	if (getsockopt(fd, o->level, o->name, ret, &len) < 0)
		return 0;
	if (o->buffer_bit) {
		const bool is_set = socket_get_int(fd, SOL_SOCKET, SO_BUF_LOCK) & o->buffer_bit;

		le_put(ret, is_set ? le_get32(ret) / 2 : 0, sizeof(int));
	}
	return len;
}

void socket_facts_apply(const struct socket_facts *f, int fd)
{
	for (size_t i = 0; i < SOCKET_OPTIONS; i++) {
		const struct option *o = &options[i];
		uint8_t now[VALUE_BYTES] = {0};
		const socklen_t len = read_option(fd, o, now);

		if (memcmp(now, f->options[i], len) != 0 &&
		    (!o->buffer_bit || le_get32(f->options[i])))
			(void)setsockopt(fd, o->level, o->name, f->options[i], len);
	}
	(void)fd_set_nonblock(fd, f->is_nonblocking);
}

static bool read_tcp_state(int fd, struct socket_facts *f)
{
	struct tcp_info info;
	socklen_t len = sizeof(info);

	if (socket_get_int(fd, SOL_SOCKET, SO_PROTOCOL) != IPPROTO_TCP ||
	    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) < 0 ||
	    info.tcpi_state == TCP_SYN_SENT)
		return false;
	/* Unlike getpeername(), this still answers after a reset. */
	f->remote.len = f->local.len;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERNAME, &f->remote.any, &f->remote.len) == 0) {
		f->state = info.tcpi_state == TCP_CLOSE ? SOCKET_ENDED : SOCKET_CONNECTED;
		f->has_ended_output = f->state == SOCKET_CONNECTED &&
				      info.tcpi_state != TCP_ESTABLISHED &&
				      info.tcpi_state != TCP_CLOSE_WAIT;
	} else if (f->local.ip.in.sin_port) {
		f->state = SOCKET_BOUND;
	}
	return true;
}

/* Only the kernel of the real socket can say who has sent a message. */
static bool read_unix_state(int fd, struct socket_facts *f)
{
	socklen_t len = sizeof(f->peer);

	f->remote.len = sizeof(f->remote.local);
	if (getpeername(fd, &f->remote.any, &f->remote.len) == 0) {
		f->state = SOCKET_CONNECTED;
		f->has_ended_output =
			send(fd, "", 0, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && errno == EPIPE;
	} else if (!socket_name_is_empty(&f->local)) {
		f->state = SOCKET_BOUND;
	}
	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &f->peer, &len) == 0 &&
	       socket_get_int(fd, SOL_SOCKET, SO_PASSCRED) <= 0 &&
	       socket_get_int(fd, SOL_SOCKET, SO_PASSSEC) <= 0 &&
	       socket_get_int(fd, SOL_SOCKET, SO_PASSPIDFD) <= 0;
}

bool socket_facts_read(int fd, struct socket_facts *ret)
{
	const int flags = fcntl(fd, F_GETFL);

	*ret = (struct socket_facts){.local.len = sizeof(ret->local.local),
				     .is_nonblocking = (flags & O_NONBLOCK) != 0};
	if (flags & O_ASYNC || socket_get_int(fd, SOL_SOCKET, SO_TYPE) != SOCK_STREAM ||
	    getsockname(fd, &ret->local.any, &ret->local.len) < 0)
		return false;
	ret->family = (uint8_t)ret->local.any.sa_family;
	if (!(ret->family == AF_UNIX ? read_unix_state : read_tcp_state)(fd, ret))
		return false;
	if (socket_get_int(fd, SOL_SOCKET, SO_ACCEPTCONN) == 1)
		ret->state = SOCKET_LISTENS;
	for (size_t i = 0; i < SOCKET_OPTIONS; i++)
		(void)read_option(fd, &options[i], ret->options[i]);
	return socket_facts_are_valid(ret);
}

bool socket_name_is_valid(const struct socket_name *n)
{
	return n->len >= sizeof(sa_family_t) && n->len <= sizeof(n->local) && !n->text[n->len];
}

bool socket_name_is_empty(const struct socket_name *n)
{
	return n->len <= sizeof(sa_family_t);
}

bool socket_name_is_any(const struct socket_name *n)
{
	return n->any.sa_family == AF_INET ? n->ip.in.sin_addr.s_addr == INADDR_ANY
					   : IN6_IS_ADDR_UNSPECIFIED(&n->ip.in6.sin6_addr);
}

const char *socket_name_path(const struct socket_name *n)
{
	const char *path = n->text + sizeof(sa_family_t);

	return n->any.sa_family == AF_UNIX && *path ? path : NULL;
}

static bool has_name(const struct socket_facts *f, const struct socket_name *n)
{
	return socket_name_is_valid(n) && n->any.sa_family == f->family;
}

bool socket_facts_are_valid(const struct socket_facts *f)
{
	return (f->family == AF_UNIX || f->family == AF_INET || f->family == AF_INET6) &&
	       f->state <= SOCKET_ENDED && has_name(f, &f->local) &&
	       (f->state < SOCKET_CONNECTED || has_name(f, &f->remote));
}

struct flow socket_facts_flow(const struct socket_facts *f)
{
	return (struct flow){socket_address_ip(&f->local.ip), socket_address_ip(&f->remote.ip),
			     f->local.ip.in.sin_port, f->remote.ip.in.sin_port};
}

bool socket_facts_is_local(const struct socket_facts *f)
{
	const struct flow flow = socket_facts_flow(f);

	return f->family == AF_UNIX || flow_is_internal(&flow);
}
