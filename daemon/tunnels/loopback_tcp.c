/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks sock_diag about TCP sockets on loopback, and opens such sockets; see loopback_tcp.h. */
#include "daemon/tunnels/loopback_tcp.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <unistd.h>
#include <linux/filter.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/system/sock_diag.h"

#define LOOPBACK_INDEX 1
#define STATE_ONLY_BOUND 13 /* Linux lists such sockets since 6.8 */
#define NOBODY 65534

struct tcp_socket {
	struct tcp_port port;
	uint64_t cgroup; /* 0 during the handshake and in TIME_WAIT */
	uint32_t device, uid;
	uint8_t state;
	bool is_open; /* in a process */
};

bool tcp_port_is_valid(const struct tcp_port *p)
{
	return p->number && (address_is_any(&p->address) || address_is_loopback(&p->address));
}

static struct tcp_socket socket_from(const struct sock_diag_report *report)
{
	const struct inet_diag_msg *m = report->head;
	const uint8_t *v6_only = sock_diag_attribute(report, INET_DIAG_SKV6ONLY, 1, NULL);
	const void *cgroup =
		sock_diag_attribute(report, INET_DIAG_CGROUP_ID, sizeof(uint64_t), NULL);
	struct tcp_socket s = {
		.port = {address_of(m->idiag_family, m->id.idiag_src), m->id.idiag_sport,
			 v6_only && *v6_only},
		.device = m->id.idiag_if,
		.uid = m->idiag_uid,
		.state = m->idiag_state,
		.is_open = m->idiag_inode != 0,
	};

	if (cgroup)
		memcpy(&s.cgroup, cgroup, sizeof(s.cgroup));
	return s;
}

static int ask(const struct inet_diag_req_v2 *q, int flags,
	       int (*fn)(void *, const struct sock_diag_report *), void *arg)
{
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), fn, arg};
	_cleanup_fd_ int diag = sock_diag_open(0);

	if (diag < 0)
		return diag;
	return sock_diag_ask(diag, SOCK_DIAG_BY_FAMILY, flags, q, sizeof(*q), &reader);
}

/* ------------------------------------------------------------------ one socket */

static int take_socket(void *arg, const struct sock_diag_report *report)
{
	*(struct tcp_socket *)arg = socket_from(report);
	return 0;
}

/* Finds the local end of @f, or else the listener that would take it. */
static int find_socket(const struct flow *f, struct tcp_socket *ret)
{
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), take_socket, ret};
	_cleanup_fd_ int diag = sock_diag_open(0);

	return diag < 0 ? diag : sock_diag_find_tcp(diag, f, &reader);
}

/* Gets the connection of @fd as its other end sees it. */
static int flow_of_peer(int fd, struct flow *ret)
{
	union socket_address own = {0}, peer = {0};
	socklen_t len = sizeof(own);

	if (getsockname(fd, &own.sa, &len) < 0 || getpeername(fd, &peer.sa, &len) < 0)
		return -errno;
	*ret = (struct flow){socket_address_ip(&peer), socket_address_ip(&own), peer.in.sin_port,
			     own.in.sin_port};
	return 0;
}

bool loopback_tcp_is_served(const struct tcp_port *p, uint64_t cgroup)
{
	const uint32_t localhost = htonl(INADDR_LOOPBACK);
	struct flow f = {.local = p->address, .local_port = p->number};
	struct tcp_socket s = {0};

	if (address_is_any(&f.local))
		f.local =
			flow_family(&f) == AF_INET ? address_mapped(&localhost) : in6addr_loopback;
	return cgroup && find_socket(&f, &s) == 0 && s.cgroup == cgroup;
}

bool loopback_tcp_has_other_server(int fd, uint64_t cgroup)
{
	struct tcp_socket s = {0};
	struct flow f = {0};
	int r = flow_of_peer(fd, &f);

	if (r == 0)
		r = find_socket(&f, &s);
	if (r < 0)
		return r != -ENOTCONN && r != -ENOENT;
	if (s.state == TCP_SYN_RECV && !s.cgroup)
		return !loopback_tcp_is_served(&s.port, cgroup);
	return s.cgroup && s.cgroup != cgroup;
}

int loopback_tcp_client(int fd, struct tcp_port *ret_port, uid_t *ret_uid)
{
	struct tcp_socket s = {0};
	struct flow f = {0};
	const int r = flow_of_peer(fd, &f);

	if (r < 0)
		return r;
	if (!address_is_loopback(&f.local) || !address_is_loopback(&f.remote))
		return -EPERM;
	*ret_port = (struct tcp_port){.address = f.remote, .number = f.remote_port};
	*ret_uid = find_socket(&f, &s) == 0 && s.is_open && s.state != TCP_LISTEN ? s.uid : NOBODY;
	return 0;
}

/* ------------------------------------------------------------------ lists */

static int for_each_socket(uint32_t states, int (*fn)(void *, const struct sock_diag_report *),
			   void *arg)
{
	struct inet_diag_req_v2 q = {
		.sdiag_family = AF_INET, .sdiag_protocol = IPPROTO_TCP, .idiag_states = states};
	const int r = ask(&q, NLM_F_DUMP, fn, arg);

	if (r < 0)
		return r;
	q.sdiag_family = AF_INET6;
	return ask(&q, NLM_F_DUMP, fn, arg);
}

static bool is_on_loopback(const struct tcp_socket *s)
{
	return s->device <= LOOPBACK_INDEX && tcp_port_is_valid(&s->port);
}

static bool covers(const struct tcp_port *wide, const struct tcp_port *narrow)
{
	if (wide->number != narrow->number)
		return false;
	if (!address_is_any(&wide->address))
		return IN6_ARE_ADDR_EQUAL(&wide->address, &narrow->address);
	if (IN6_IS_ADDR_V4MAPPED(&wide->address))
		return IN6_IS_ADDR_V4MAPPED(&narrow->address);
	return !wide->v6_only || !IN6_IS_ADDR_V4MAPPED(&narrow->address);
}

struct port_list {
	uint64_t cgroup;
	struct tcp_port *ports;
	size_t count, max;
};

static int add_port(void *arg, const struct sock_diag_report *report)
{
	const struct tcp_socket s = socket_from(report);
	struct port_list *l = arg;

	if (s.cgroup != l->cgroup || !is_on_loopback(&s) || l->count == l->max)
		return 0;
	/* With SO_REUSEPORT, several listeners share a port. */
	for (size_t i = 0; i < l->count; i++)
		if (covers(&l->ports[i], &s.port))
			return 0;
	l->ports[l->count++] = s.port;
	return 0;
}

int loopback_tcp_list(uint64_t cgroup, struct tcp_port *ret, size_t max)
{
	struct port_list l = {.cgroup = cgroup, .ports = ret, .max = max};
	int r;

	if (!cgroup)
		return -ENOENT;
	r = for_each_socket(1u << TCP_LISTEN, add_port, &l);
	return r < 0 ? r : (int)l.count;
}

/* ------------------------------------------------------------------ new sockets */

/* A program that asks who is at the other end of its connection must not find root there. */
static int socket_of_user(int family, uid_t uid)
{
	_cleanup_fd_ int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0 || fchown(fd, uid, (gid_t)-1) < 0)
		return -errno;
	return steal_fd(&fd);
}

/*
 * With @force the socket is in repair mode, in which it gets the port whoever else has it. A
 * listener cannot leave that mode, and its connections inherit it.
 */
static int open_listener(const struct tcp_port *p, uid_t uid, bool force)
{
	const union socket_address at = socket_address_make(&p->address, p->number);
	_cleanup_fd_ int fd = socket_of_user(at.sa.sa_family, uid);

	if (fd < 0)
		return fd;
	if (at.sa.sa_family == AF_INET6)
		(void)socket_set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, p->v6_only);
	if (socket_set_int(fd, SOL_SOCKET, SO_BINDTOIFINDEX, LOOPBACK_INDEX) < 0 ||
	    socket_set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1) < 0 ||
	    (force && socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON) < 0) ||
	    bind(fd, &at.sa, sizeof(at)) < 0 || listen(fd, SOMAXCONN) < 0)
		return -errno;
	return steal_fd(&fd);
}

static int note_rival(void *arg, const struct sock_diag_report *report)
{
	const struct tcp_socket s = socket_from(report);
	struct tcp_port_set *set = arg;

	if (!is_on_loopback(&s) || (set->leaving && s.cgroup == set->leaving))
		return 0;
	for (size_t i = 0; i < set->count; i++)
		if (covers(&s.port, &set->ports[i]) || covers(&set->ports[i], &s.port))
			set->taken |= UINT64_C(1) << i;
	return 0;
}

int loopback_tcp_listen(struct tcp_port_set *set, size_t i, uid_t uid)
{
	const int first_free = net_setting_read("ipv4/ip_unprivileged_port_start");
	const struct tcp_port *p = &set->ports[i];
	int r;

	if (uid && ntohs(p->number) < (first_free < 0 ? IPPORT_RESERVED : first_free))
		return -EACCES;
	r = open_listener(p, uid, false);
	if (r != -EADDRINUSE)
		return r;
	if (!set->is_searched) {
		r = for_each_socket(1u << TCP_LISTEN | 1u << STATE_ONLY_BOUND, note_rival, set);
		if (r < 0)
			return r;
		set->is_searched = true;
	}
	if (set->taken >> i & 1)
		return -EADDRINUSE;
	return open_listener(p, uid, true);
}

void loopback_tcp_prepare(int fd)
{
	(void)socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_OFF_NO_WP);
	/* Otherwise its TIME_WAIT would keep the job from coming back. */
	(void)socket_set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	(void)socket_set_int(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	loopback_tcp_reset_on_close(fd, true);
}

void loopback_tcp_reset_on_close(int fd, bool on)
{
	const struct linger l = {.l_onoff = on};

	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &l, sizeof(l));
}

void loopback_tcp_reset_waiting(int listener)
{
	struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
	const struct sock_fprog filter = {1, &drop};

	/* No further client may get in. It repeats its packet, and is refused then. */
	(void)setsockopt(listener, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
	for (int i = 0; i <= SOMAXCONN; i++) {
		_cleanup_fd_ int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

		if (fd < 0)
			return;
		loopback_tcp_prepare(fd);
	}
}

int loopback_tcp_connect(const struct tcp_port *p, uid_t uid)
{
	const union socket_address to = socket_address_make(&p->address, p->number);
	_cleanup_fd_ int fd = socket_of_user(to.sa.sa_family, uid);

	if (fd < 0)
		return fd;
	if (connect(fd, &to.sa, sizeof(to)) < 0 && errno != EINPROGRESS)
		return -errno;
	return steal_fd(&fd);
}
