/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks each socket for its state, and sock_diag for its peer; see sockets.h. */
#include "ckpt/movable/sockets.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <linux/unix_diag.h>

#include "ckpt/movable/ends.h"
#include "ckpt/process/family_helpers.h"
#include "ckpt/sockets/inner_connections.h"
#include "ckpt/sockets/listening.h"
#include "ckpt/sockets/log_sockets.h"
#include "ckpt/sockets/name_service.h"
#include "ckpt/sockets/named_sockets.h"
#include "ckpt/sockets/unread_input.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/flow.h"
#include "common/net/interface.h"
#include "common/system/proc.h"
#include "common/system/sock_diag.h"

#define QUEUED_CLIENTS_MAX 4096
#define STATE_CLOSE 7
#define STATE_LISTEN 10

struct scan {
	struct look *look;
	struct ends sockets;
	size_t unread_bytes; /* of the TCP connections whose input the move carries */
};

static void note(const struct scan *scan, enum resource kind, const struct end *e,
		 const char *detail)
{
	look_report(scan->look, kind, e->holding, detail);
}

static bool is_in_job(const struct scan *scan, uint64_t inode)
{
	return ends_has_socket(scan->look, &scan->sockets, inode);
}

/* ------------------------------------------------------------------ IP */

static void address_text(const union socket_address *a, char *ret, size_t size)
{
	char ip[INET6_ADDRSTRLEN] = "?";

	if (a->sa.sa_family == AF_INET6)
		inet_ntop(AF_INET6, &a->in6.sin6_addr, ip, sizeof(ip));
	else
		inet_ntop(AF_INET, &a->in.sin_addr, ip, sizeof(ip));
	snprintf(ret, size, a->sa.sa_family == AF_INET6 ? "[%s]:%u" : "%s:%u", ip,
		 ntohs(a->in.sin_port));
}

/* True for wildcard, loopback and multicast addresses, which exist on every node. */
static bool is_on_every_node(const union socket_address *a)
{
	const struct in6_addr ip = socket_address_ip(a);

	if (address_is_any(&ip) || address_is_loopback(&ip))
		return true;
	return IN6_IS_ADDR_V4MAPPED(&ip) ? IN_MULTICAST(ntohl(ip.s6_addr32[3]))
					 : IN6_IS_ADDR_MULTICAST(&ip);
}

static void check_bound(struct scan *scan, const struct end *e, int fd, const char *kind)
{
	union socket_address a = {0};
	socklen_t len = sizeof(a);
	struct err what;
	char text[64];

	if (getsockname(fd, &a.sa, &len) < 0 || is_on_every_node(&a))
		return;
	address_text(&a, text, sizeof(text));
	err_set(&what, 0, "%s socket at this node's address %s", kind, text);
	note(scan, RESOURCE_NODE_ADDRESS, e, what.text);
}

static void check_ended(struct scan *scan, const struct end *e, int fd)
{
	const size_t unread = socket_unread_bytes(fd);

	scan->unread_bytes += unread;
	if (unread && scan->unread_bytes > UNREAD_INPUT_MAX)
		note(scan, RESOURCE_ENDED_INPUT, e, NULL);
}

static bool is_inner_connection(const struct scan *scan, int fd)
{
	const uint32_t peer = inner_connection_peer(fd);

	return peer && is_in_job(scan, peer);
}

/* The move can carry only data that has reached the reader's buffer. */
static void check_inner(struct scan *scan, const struct end *e, int fd)
{
	const size_t unread = socket_unread_bytes(fd);
	int unsent = 0;

	scan->unread_bytes += unread;
	if ((ioctl(fd, SIOCOUTQNSD, &unsent) == 0 && unsent) ||
	    (unread && scan->unread_bytes > UNREAD_INPUT_MAX))
		note(scan, RESOURCE_INNER_INPUT, e, NULL);
}

static void check_tcp(struct scan *scan, const struct end *e, int fd)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof(info);
	union socket_address a = {0};
	char text[64] = "?";

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) < 0)
		return;
	if (info.tcpi_state == STATE_LISTEN && info.tcpi_unacked) {
		snprintf(text, sizeof(text), "%u", info.tcpi_unacked);
		note(scan, RESOURCE_TCP_QUEUE, e, text);
	} else if (connection_has_ended(fd)) {
		check_ended(scan, e, fd);
	} else if (info.tcpi_state == STATE_LISTEN || info.tcpi_state == STATE_CLOSE) {
		check_bound(scan, e, fd, "TCP");
	} else if (is_inner_connection(scan, fd)) {
		check_inner(scan, e, fd);
	} else {
		len = sizeof(a);
		if (getpeername(fd, &a.sa, &len) == 0)
			address_text(&a, text, sizeof(text));
		note(scan, RESOURCE_TCP_CONNECTION, e, text);
	}
}

static bool has_input(int fd)
{
	return fd_poll(fd, POLLIN, 0) & POLLIN;
}

/* The tether holds no datagram of a connected socket. */
static void check_udp_peer(const struct scan *scan, const struct end *e, int fd)
{
	const struct movable_job *job = scan->look->job;
	struct service server = {.kind = SERVICE_UDP, .name_len = sizeof(struct in6_addr)};
	enum service_owner owner;
	union socket_address a = {};
	struct in6_addr ip;
	char text[64];

	if (!job->is_at_home || name_service_is_asked(fd) ||
	    getpeername(fd, &a.sa, &(socklen_t){sizeof(a)}) < 0)
		return;
	ip = socket_address_ip(&a);
	server.number = ntohs(a.in.sin_port);
	memcpy(server.name, &ip, server.name_len);
	owner = address_is_loopback(&ip) ? listening_owner(&server, job->cgroup) : SERVICE_ABSENT;
	address_text(&a, text, sizeof(text));
	if (owner != SERVICE_ABSENT && owner != SERVICE_OF_JOB)
		note(scan, RESOURCE_UDP_AT_HOME, e, text);
}

/* Refuses a socket with unread datagrams, because criu does not save them. */
static void check_udp(struct scan *scan, const struct end *e, int fd)
{
	if (name_service_is_query(fd))
		return;
	if (has_input(fd))
		note(scan, RESOURCE_UDP_INPUT, e, NULL);
	else
		check_bound(scan, e, fd, "UDP");
	check_udp_peer(scan, e, fd);
}

static void check_ip(struct scan *scan, const struct end *e, int fd)
{
	int type = socket_get_int(fd, SOL_SOCKET, SO_TYPE),
	    protocol = socket_get_int(fd, SOL_SOCKET, SO_PROTOCOL);
	char other[48];

	snprintf(other, sizeof(other), "a socket of protocol %d", protocol);
	if (type == SOCK_DGRAM && socket_get_int(fd, IPPROTO_UDP, UDP_CORK) > 0)
		note(scan, RESOURCE_UDP_CORK, e, NULL);
	if (scan->look->has_own_network && (protocol == IPPROTO_TCP || protocol == IPPROTO_UDP))
		return;
	if (type == SOCK_STREAM && protocol == IPPROTO_TCP)
		check_tcp(scan, e, fd);
	else if (type == SOCK_STREAM && protocol == IPPROTO_MPTCP)
		note(scan, RESOURCE_OTHER_PROTOCOL, e, "an MPTCP socket");
	else if (type == SOCK_DGRAM && (protocol == IPPROTO_UDP || protocol == IPPROTO_UDPLITE))
		check_udp(scan, e, fd);
	else if (type != SOCK_RAW)
		note(scan, RESOURCE_OTHER_PROTOCOL, e, other);
}

/* ------------------------------------------------------------------ unix */

struct diag {
	int fd;            /* NETLINK_SOCK_DIAG in the job's network namespace */
	uint32_t *clients; /* inodes of the clients queued at the job's listeners */
	size_t client_count, client_capacity;
};

struct unix_state {
	int state;
	uint32_t peer; /* inode; 0 = none */
};

/* Opens a sock_diag socket in the job's network namespace, which may differ from ours. */
static int diag_open(const struct scan *scan)
{
	_cleanup_fd_ int job =
		scan->look->has_own_network ? proc_open(scan->look->job->init, "ns/net") : -1;
	_cleanup_(netns_leave) int former = job < 0 ? job : netns_enter(job);

	return scan->look->has_own_network && former < 0 ? former : sock_diag_open(0);
}

static void add_queued_clients(struct diag *d, const struct sock_diag_report *report)
{
	size_t len = 0;
	const void *clients = sock_diag_attribute(report, UNIX_DIAG_ICONS, 0, &len);
	const size_t n = MIN(len / sizeof(uint32_t), QUEUED_CLIENTS_MAX);

	if (!n || ARRAY_RESERVE(d->clients, d->client_capacity, d->client_count + n) < 0)
		return;
	memcpy(d->clients + d->client_count, clients, n * sizeof(*d->clients));
	d->client_count += n;
}

struct diag_answer {
	struct diag *diag;
	struct unix_state *state;
	bool found;
};

static int take_report(void *arg, const struct sock_diag_report *report)
{
	const uint32_t *peer = sock_diag_attribute(report, UNIX_DIAG_PEER, sizeof(*peer), NULL);
	const struct unix_diag_msg *m = report->head;
	struct diag_answer *a = arg;

	*a->state = (struct unix_state){m->udiag_state, peer ? *peer : 0};
	a->found = true;
	add_queued_clients(a->diag, report);
	return 0;
}

/* Returns -ENOENT if the kernel reports no socket @ino. */
static int diag_read(struct diag *d, uint32_t ino, struct unix_state *ret)
{
	const struct unix_diag_req q = {.sdiag_family = AF_UNIX,
					.udiag_ino = ino,
					.udiag_states = ~0u,
					.udiag_show = UDIAG_SHOW_PEER | UDIAG_SHOW_ICONS,
					.udiag_cookie = {~0u, ~0u}};
	struct diag_answer a = {d, ret, false};
	const struct sock_diag_reader reader = {sizeof(struct unix_diag_msg), take_report, &a};

	(void)sock_diag_ask(d->fd, SOCK_DIAG_BY_FAMILY, 0, &q, sizeof(q), &reader);
	return a.found ? 0 : -ENOENT;
}

static bool is_queued_at_own_listener(const struct diag *d, uint64_t ino)
{
	for (size_t i = 0; i < d->client_count; i++) {
		if (d->clients[i] == ino)
			return true;
	}
	return false;
}

static void check_unix(struct scan *scan, struct diag *d, const struct end *e)
{
	struct unix_state st;
	size_t before = d->client_count;

	if (diag_read(d, (uint32_t)e->inode, &st) < 0) {
		/* An accepted socket belongs to the network namespace of its client. */
		if (scan->look->has_own_network)
			note(scan, RESOURCE_UNIX_PEER, e, NULL);
		return;
	}
	for (size_t i = before; i < d->client_count; i++) {
		if (!is_in_job(scan, d->clients[i]))
			note(scan, RESOURCE_UNIX_QUEUE, e, NULL);
	}
	if (st.peer && !is_in_job(scan, st.peer) && !is_queued_at_own_listener(d, e->inode))
		note(scan, RESOURCE_UNIX_PEER, e, NULL);
}

static void check_unix_input(struct scan *scan, const struct end *e, int fd)
{
	const char *what = unix_datagrams_obstacle(scan->look->job->cgroup, fd);
	struct err reason;

	/* criu refuses all control messages but descriptors. */
	if (socket_get_int(fd, SOL_SOCKET, SO_PASSCRED) == 1 && socket_unread_bytes(fd))
		what = UNIX_CREDENTIALS_OBSTACLE;
	if (!what)
		return;
	err_set(&reason, 0, UNIX_DATAGRAM_REASON, what, e->holding->number);
	note(scan, RESOURCE_UNIX_INPUT, e, reason.text);
}

/* ------------------------------------------------------------------ all sockets */

static const char *family_name(int domain)
{
	switch (domain) {
	case AF_PACKET:
		return "a packet socket";
	case AF_VSOCK:
		return "a vsock socket";
	case AF_ALG:
		return "a kernel cryptography socket";
	case AF_BLUETOOTH:
		return "a bluetooth socket";
	default:
		return "a socket of an unusual kind";
	}
}

/*
 * Checks the socket if its being a listener matches @listeners. Listeners must be checked first:
 * their queues show which clients belong to the job.
 */
static int check_socket(struct scan *scan, struct diag *d, const struct end *e, bool listeners)
{
	_cleanup_fd_ int fd = ends_copy(&scan->sockets, &e);
	int domain;

	if (fd < 0)
		return fd == -ESRCH ? 0 : fd;
	domain = socket_get_int(fd, SOL_SOCKET, SO_DOMAIN);
	if ((socket_get_int(fd, SOL_SOCKET, SO_ACCEPTCONN) == 1) != listeners)
		return 0;
	switch (domain) {
	case AF_UNIX:
		/* Home closes the connections of deputies before their root is saved. */
		if (!name_service_is_connection(fd) && !log_socket_is(fd) &&
		    !family_helper_is_deputy(e->holding->pid))
			check_unix(scan, d, e);
		check_unix_input(scan, e, fd);
		/*
		 * criu would have no name to listen on: the old one may belong to another socket by
		 * now.
		 */
		if (listeners && named_sockets_is_nameless(fd))
			note(scan, RESOURCE_NAMELESS_LISTENER, e, NULL);
		break;
	case AF_INET:
	case AF_INET6:
		check_ip(scan, e, fd);
		break;
	case AF_NETLINK:
		break;
	default:
		note(scan, RESOURCE_OTHER_FAMILY, e, family_name(domain));
	}
	return 0;
}

/* Checks a socket only once, even if several processes have inherited it. */
static int check_sockets(struct scan *scan, struct diag *d, bool listeners)
{
	const struct ends *all = &scan->sockets;
	int r = 0;

	for (const struct end *e = all->list; r == 0 && e < all->list + all->count;
	     e = ends_next(all, e))
		r = check_socket(scan, d, e, listeners);
	return r;
}

int sockets_check(struct look *l)
{
	struct scan scan = {.look = l};
	struct diag d = {.fd = -1};
	int r = ends_list(&scan.sockets, l->snapshot, "socket:[");

	if (r == 0 && scan.sockets.count) {
		d.fd = diag_open(&scan);
		r = d.fd < 0 ? d.fd : check_sockets(&scan, &d, true);
		if (r == 0)
			r = check_sockets(&scan, &d, false);
	}
	fd_close(d.fd);
	free(d.clients);
	ends_done(&scan.sockets);
	return r;
}
