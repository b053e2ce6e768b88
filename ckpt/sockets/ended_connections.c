/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the TCP connections that have ended in a job without a network of its own. All that is
 * left of one is unread data, and then the end of the stream or an error. The destination gives the
 * restored socket a connection on loopback with that data, and resets it.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>

#include "ckpt/sockets/sockets_priv.h"
#include "ckpt/sockets/unread_input.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define LOOPBACK_MS 5000 /* runs out only if a firewall drops packets on loopback */

bool connection_has_ended(int fd)
{
	union socket_address peer;

	return socket_tcp_info(fd).tcpi_state == TCP_CLOSE && socket_last_peer(fd, &peer);
}

/* ------------------------------------------------------------------ source */

static ssize_t peek_from_start(int fd, void *data, size_t len)
{
	const int offset = socket_get_int(fd, SOL_SOCKET, SO_PEEK_OFF);
	ssize_t n;

	(void)socket_set_int(fd, SOL_SOCKET, SO_PEEK_OFF, -1);
	n = recv(fd, data, len, MSG_PEEK | MSG_DONTWAIT);
	(void)socket_set_int(fd, SOL_SOCKET, SO_PEEK_OFF, offset);
	return n;
}

/* True if urgent data splits what is left to read. FIONREAD stops there unless it is inline. */
static bool has_urgent_mark(int fd)
{
	const int was_inline = socket_get_int(fd, SOL_SOCKET, SO_OOBINLINE);
	size_t other_count;

	(void)socket_set_int(fd, SOL_SOCKET, SO_OOBINLINE, !was_inline);
	other_count = socket_unread_bytes(fd);
	(void)socket_set_int(fd, SOL_SOCKET, SO_OOBINLINE, was_inline);
	return socket_unread_bytes(fd) != other_count;
}

int refuse_urgent_data(const struct job_socket *at, struct err *e)
{
	return err_set(e, -ENOTSUP,
		       "Process %d has not yet read urgent data (TCP socket, descriptor %d): "
		       "try again.",
		       (int)at->pid, at->number);
}

int ended_append(const struct job_socket *at, const Sockets__Ended *begun, Sockets__Input *to,
		 struct err *e)
{
	_cleanup_free_ uint8_t *data = NULL;
	Sockets__Ended m = *begun;

	if (has_urgent_mark(at->fd))
		return refuse_urgent_data(at, e);
	m.has_pid = m.has_fd = m.has_data = true;
	m.pid = at->pid;
	m.fd = at->number;
	m.data.len = socket_unread_bytes(at->fd);
	if (m.data.len > UNREAD_INPUT_MAX)
		return -EFBIG;
	m.data.data = data = malloc(m.data.len + 1);
	if (!data)
		return -ENOMEM;
	if (m.data.len && peek_from_start(at->fd, data, m.data.len) != (ssize_t)m.data.len)
		return -EIO;
	return MSG_APPEND(to, ended, &m) ? 0 : -ENOMEM;
}

int ended_read(const struct job_socket *at, Sockets__Input *to, struct err *e)
{
	Sockets__Ended m = SOCKETS__ENDED__INIT;
	union socket_address peer;
	struct flow f;

	/* An open connection could end before criu looks at it, and would then lose its data. */
	if (socket_tcp_info(at->fd).tcpi_state != TCP_CLOSE)
		return err_set(
			e, -ENOTSUP,
			"Process %d has just made a TCP connection (descriptor %d): close it "
			"or wait until it ends, or start the job with mosix-run --net.",
			(int)at->pid, at->number);
	if (!socket_last_peer(at->fd, &peer) || socket_flow(at->fd, &f) < 0)
		return 0;
	f.remote = socket_address_ip(&peer);
	f.remote_port = peer.in.sin_port;
	m.flow = (ProtobufCBinaryData){sizeof(f), (uint8_t *)&f};
	m.has_flow = m.has_failed = m.has_was_open = true;
	m.failed = fd_poll(at->fd, 0, 0) & POLLERR;
	m.was_open = socket_was_open(at->fd);
	return ended_append(at, &m, to, e);
}

/* ------------------------------------------------------------------ destination */

static struct in6_addr loopback_for(const struct job_socket *at)
{
	const uint32_t ipv4 = htonl(INADDR_LOOPBACK);

	return socket_get_int(at->fd, IPPROTO_IPV6, IPV6_V6ONLY) == 1 ? in6addr_loopback
								      : address_mapped(&ipv4);
}

union socket_address job_socket_address(const struct job_socket *at, const struct in6_addr *ip,
					uint16_t port)
{
	const union socket_address ipv6 = {
		.in6 = {.sin6_family = AF_INET6, .sin6_port = port, .sin6_addr = *ip}};

	return at->family == AF_INET6 ? ipv6 : socket_address_make(ip, port);
}

static int wait_for_end(int fd)
{
	return fd_poll(fd, 0, LOOPBACK_MS) & POLLHUP ? 0 : -ETIMEDOUT;
}

/* Connects to a socket that does not listen. */
static int play_refusal(const struct job_socket *at)
{
	const int flags = fcntl(at->fd, F_GETFL);
	const struct in6_addr ip = loopback_for(at);
	union socket_address to = socket_address_make(&ip, 0);
	_cleanup_fd_ int deaf = socket(to.sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof(to);
	int r;

	if (deaf < 0 || bind(deaf, &to.sa, len) < 0 || getsockname(deaf, &to.sa, &len) < 0 ||
	    fcntl(at->fd, F_SETFL, flags | O_NONBLOCK) < 0)
		return -errno;
	to = job_socket_address(at, &ip, to.in.sin_port);
	r = connect(at->fd, &to.sa, sizeof(to)) < 0 && errno != EINPROGRESS ? -errno : 0;
	if (fcntl(at->fd, F_SETFL, flags) < 0)
		return -errno;
	return r < 0 ? r : wait_for_end(at->fd);
}

/* Makes connect() take @port (network byte order; 0: any), if this node gives it to clients. */
static int wish_port(int fd, uint16_t port)
{
	const uint32_t range = (uint32_t)ntohs(port) << 16 | ntohs(port);

	return socket_set_int(fd, IPPROTO_IP, IP_LOCAL_PORT_RANGE, (int)range);
}

/*
 * Ends the TIME_WAIT that a job finds when it returns to the node where its connection has ended. A
 * socket that is bound to its port takes over such a connection, but never an open one.
 */
bool socket_end_time_wait(const struct job_socket *at, const struct flow *f)
{
	const union socket_address local = job_socket_address(at, &f->local, f->local_port),
				   remote = job_socket_address(at, &f->remote, f->remote_port);
	_cleanup_fd_ int fd = socket(at->family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	return fd >= 0 && socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON) == 0 &&
	       bind(fd, &local.sa, sizeof(local)) == 0 &&
	       connect(fd, &remote.sa, sizeof(remote)) == 0;
}

/*
 * Opens a connection in repair mode, which sends nothing. Only loopback addresses are kept.
 *
 * In that mode bind() takes any port, even one on which another user listens, and the job would
 * keep it. So connect() chooses the port, and the end of the connection releases it.
 */
static int open_silently(const struct job_socket *at, struct flow f)
{
	union socket_address local, remote;
	int r;

	if (!flow_is_on_loopback(&f))
		f.local = f.remote = loopback_for(at);
	local = job_socket_address(at, &f.local, 0);
	remote = job_socket_address(at, &f.remote, f.remote_port);
	if (socket_set_int(at->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1) < 0 ||
	    bind(at->fd, &local.sa, sizeof(local)) < 0 || wish_port(at->fd, f.local_port) < 0 ||
	    socket_set_int(at->fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON) < 0)
		return -errno;
	r = connect(at->fd, &remote.sa, sizeof(remote));
	if (r < 0 && socket_end_time_wait(at, &f))
		r = connect(at->fd, &remote.sa, sizeof(remote));
	/* Another connection has these ports. Only SO_PEERNAME shows the remote one. */
	remote.in.sin_port = htons(ntohs(remote.in.sin_port) % UINT16_MAX + 1);
	if (r < 0)
		r = connect(at->fd, &remote.sa, sizeof(remote));
	if (wish_port(at->fd, 0) < 0 || (r < 0 && connect(at->fd, &remote.sa, sizeof(remote)) < 0))
		return -errno;
	return socket_set_int(at->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 0);
}

int socket_fill_queue(int fd, const ProtobufCBinaryData *data)
{
	const int size = socket_get_int(fd, SOL_SOCKET, SO_RCVBUF);
	int r = socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR_QUEUE, TCP_RECV_QUEUE);

	(void)socket_set_int(fd, SOL_SOCKET, SO_RCVBUFFORCE, 4 * UNREAD_INPUT_MAX);
	for (size_t done = 0; r == 0 && done < data->len;) {
		const ssize_t n =
			send(fd, data->data + done, data->len - done, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (n <= 0)
			r = n < 0 ? -errno : -ENOBUFS;
		done += (size_t)n;
	}
	(void)socket_set_int(fd, SOL_SOCKET, SO_RCVBUFFORCE, size / 2); /* Linux doubles it */
	return r;
}

static int play_reset(const struct job_socket *at, const Sockets__Ended *m)
{
	uint32_t received;
	struct flow f;
	int r = state_flow(&m->flow, &f);

	if (r == 0)
		r = open_silently(at, f);
	if (r == 0)
		r = socket_fill_queue(at->fd, &m->data);
	if (r == 0)
		r = socket_flow(at->fd, &f);
	if (r < 0)
		return r;
	received = socket_queue_end(at->fd, TCP_RECV_QUEUE);
	/*
	 * This sends a probe, and the kernel answers with a reset that any firewall lets pass. It
	 * does not while the other end is in TIME_WAIT, so we send one too.
	 */
	r = socket_leave_repair(at->fd, TCP_REPAIR_OFF);
	if (r == 0)
		r = socket_inject_flags(&f, TH_RST, received, 0);
	return r < 0 ? r : wait_for_end(at->fd);
}

static bool has_addresses_of(int fd, const Sockets__Ended *m)
{
	union socket_address peer;
	struct flow before, now;

	return state_flow(&m->flow, &before) == 0 && flow_is_on_loopback(&before) &&
	       socket_flow(fd, &now) == 0 && now.local_port == before.local_port &&
	       socket_last_peer(fd, &peer) && peer.in.sin_port == before.remote_port;
}

int ended_put_back(const struct job_sockets *s, const Sockets__Ended *m)
{
	const struct job_socket *at = job_sockets_find(s, m->pid, m->fd);
	int r;

	if (!at || !at->tcp || at->listens || m->data.len > UNREAD_INPUT_MAX)
		return -EBADMSG;
	socket_disconnect(at->fd); /* undoes criu's shutdown() */
	r = m->was_open ? play_reset(at, m) : play_refusal(at);
	/* Without its error, a connection that was reset reads like one that was closed. */
	if (!m->failed)
		(void)socket_get_int(at->fd, SOL_SOCKET, SO_ERROR);
	if (r < 0)
		return r;
	return m->failed || !has_addresses_of(at->fd, m) ? UNREAD_OTHER_ADDRESS : 0;
}
