/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries a job's connections to itself; see inner_connections.h.
 *
 * The source changes nothing. It waits until each end has acknowledged all that the other has
 * written, so that a connection is no more than its addresses and two queues of unread data. The
 * destination builds a new connection from these, in repair mode.
 */
#include "ckpt/sockets/inner_connections.h"

#include <errno.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>

#include "ckpt/sockets/sockets_priv.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/system/sock_diag.h"

#define DELIVERY_MS 100
#define SEGMENT_BYTES 32767 /* the most that repair mode is sure to accept */
#define WINDOW_SCALE 7u

static bool is_open(const struct job_socket *at)
{
	return at->tcp && socket_tcp_info(at->fd).tcpi_state == TCP_ESTABLISHED;
}

static int take_inode(void *arg, const struct sock_diag_report *report)
{
	const struct inet_diag_msg *m = report->head;

	if (m->idiag_state == TCP_ESTABLISHED)
		*(uint32_t *)arg = m->idiag_inode;
	return 0;
}

uint32_t inner_connection_peer(int fd)
{
	uint32_t inode = 0;
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), take_inode, &inode};
	_cleanup_fd_ int diag = -1;
	struct flow f;

	if (socket_tcp_info(fd).tcpi_state != TCP_ESTABLISHED || socket_flow(fd, &f) < 0 ||
	    !flow_is_on_loopback(&f) || fd_poll(fd, POLLRDHUP, 0))
		return 0;
	f = flow_reversed(&f);
	diag = sock_diag_open(0);
	if (diag >= 0)
		(void)sock_diag_find_tcp(diag, &f, &reader);
	return inode;
}

/* ------------------------------------------------------------------ source */

bool inner_connections_exist(const char *cgroup)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};

	(void)job_sockets_open(&s, cgroup);
	for (size_t i = 0; i < s.count; i++)
		if (is_open(&s.list[i]))
			return true;
	return false;
}

void inner_connections_reset(const char *cgroup)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};

	(void)job_sockets_open(&s, cgroup);
	for (size_t i = 0; i < s.count; i++)
		if (is_open(&s.list[i]))
			socket_disconnect(s.list[i].fd);
}

const struct job_socket *inner_find_peer(const struct job_sockets *s, const struct job_socket *at)
{
	const uint32_t inode = inner_connection_peer(at->fd);

	for (size_t i = 0; inode && i < s->count; i++)
		if (s->list[i].inode == inode)
			return &s->list[i];
	return NULL;
}

/* Returns true once @to has acknowledged all that was written to @from. */
static bool await_delivery(int from, int to)
{
	const int64_t until = clock_ms() + DELIVERY_MS;
	int left = 1;

	while (ioctl(from, SIOCOUTQ, &left) == 0 && left && clock_ms() < until) {
		(void)socket_set_int(to, IPPROTO_TCP, TCP_QUICKACK, 1);
		if (ioctl(from, SIOCOUTQ, &left) == 0 && left)
			(void)poll(NULL, 0, 1);
	}
	return !left;
}

int inner_read(const struct job_socket *at, const struct job_socket *peer, Sockets__Input *to,
	       struct err *e)
{
	Sockets__Ended m = SOCKETS__ENDED__INIT;
	struct flow f;
	const int r = socket_flow(at->fd, &f);

	if (r < 0)
		return r;
	if (!await_delivery(peer->fd, at->fd))
		return err_set(
			e, -ENOTSUP,
			"Process %d has more to read from the job itself than its TCP socket "
			"holds (descriptor %d): try again, or start the job with mosix-run "
			"--net.",
			(int)at->pid, at->number);
	if (fd_poll(at->fd, POLLPRI, 0))
		return refuse_urgent_data(at, e);
	m.has_open_flow = m.has_was_open = m.was_open = true;
	m.open_flow = (ProtobufCBinaryData){sizeof(f), (uint8_t *)&f};
	return ended_append(at, &m, to, e);
}

/* ------------------------------------------------------------------ destination */

/* True if the job itself listens at the local end of @f, so that nobody else can. */
static bool has_own_listener(const struct job_sockets *s, const struct flow *f)
{
	for (const struct job_socket *l = s->list; l < s->list + s->count; l++) {
		struct flow at;
		bool takes_family;

		if (!l->listens || socket_flow(l->fd, &at) < 0 || at.local_port != f->local_port)
			continue;
		takes_family = flow_family(&at) == flow_family(f) ||
			       (flow_family(&at) == AF_INET6 &&
				socket_get_int(l->fd, IPPROTO_IPV6, IPV6_V6ONLY) == 0);
		if (IN6_ARE_ADDR_EQUAL(&at.local, &f->local) ||
		    (address_is_any(&at.local) && takes_family))
			return true;
	}
	return false;
}

/*
 * In repair mode bind() takes any port. So only a port of the job's own listener is bound that way,
 * and every other as the job's user could bind it.
 */
static int bind_end(const struct job_sockets *s, const struct job_socket *at, const struct flow *f)
{
	const union socket_address local = job_socket_address(at, &f->local, f->local_port);
	int r;

	if (has_own_listener(s, f))
		r = socket_set_int(at->fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON);
	else if (ntohs(f->local_port) < net_setting_read("ipv4/ip_unprivileged_port_start"))
		r = -EADDRINUSE;
	else
		r = socket_set_int(at->fd, SOL_SOCKET, SO_REUSEADDR, 1);
	if (r < 0 || bind(at->fd, &local.sa, sizeof(local)) == 0)
		return r;
	/* A recovery finds the very connection in TIME_WAIT. */
	(void)socket_end_time_wait(at, f);
	return bind(at->fd, &local.sa, sizeof(local)) < 0 ? -errno : 0;
}

static int start_queue(int fd, int queue, uint32_t at)
{
	const int r = socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR_QUEUE, queue);

	return r < 0 ? r : socket_set_int(fd, IPPROTO_TCP, TCP_QUEUE_SEQ, (int)at);
}

/* Leaves the socket in repair mode. Both ends go on at the sequence number @next. */
static int open_end(const struct job_socket *at, const struct flow *f,
		    const ProtobufCBinaryData *unread, uint32_t next)
{
	static const struct tcp_repair_opt options[] = {
		{TCPOPT_MAXSEG, SEGMENT_BYTES},
		{TCPOPT_WINDOW, WINDOW_SCALE << 16 | WINDOW_SCALE},
		{TCPOPT_SACK_PERMITTED, 0},
	};
	const union socket_address remote = job_socket_address(at, &f->remote, f->remote_port);
	/* The unread data must lie behind the window, or the other end's probe gets no answer. */
	const struct tcp_repair_window window = {.snd_wl1 = next - 1,
						 .snd_wnd = UINT16_MAX,
						 .max_window = UINT16_MAX,
						 .rcv_wnd = UINT16_MAX,
						 .rcv_wup = next};
	const int locks = socket_get_int(at->fd, SOL_SOCKET, SO_BUF_LOCK);
	int r = socket_set_int(at->fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON);

	/* Otherwise connect() would settle on segments of 536 bytes. */
	if (r == 0)
		r = socket_set_int(at->fd, IPPROTO_TCP, TCP_MAXSEG, SEGMENT_BYTES);
	if (r == 0)
		r = start_queue(at->fd, TCP_SEND_QUEUE, next);
	if (r == 0)
		r = start_queue(at->fd, TCP_RECV_QUEUE, next - (uint32_t)unread->len);
	if (r < 0)
		return r;
	/* connect() refuses the addresses of a connection that exists. */
	if (connect(at->fd, &remote.sa, sizeof(remote)) < 0)
		return errno == EADDRNOTAVAIL ? -EADDRINUSE : -errno;
	if (setsockopt(at->fd, IPPROTO_TCP, TCP_REPAIR_OPTIONS, options, sizeof(options)) < 0)
		return -errno;
	r = socket_fill_queue(at->fd, unread);
	(void)socket_set_int(at->fd, SOL_SOCKET, SO_BUF_LOCK, locks);
	if (r == 0 &&
	    setsockopt(at->fd, IPPROTO_TCP, TCP_REPAIR_WINDOW, &window, sizeof(window)) < 0)
		return -errno;
	return r;
}

static int put_back_end(const struct job_sockets *s, const Sockets__Ended *m, uint32_t next)
{
	const struct job_socket *at = job_sockets_find(s, m->pid, m->fd);
	struct flow f;
	int r;

	if (!at || !at->tcp || at->listens || state_flow(&m->open_flow, &f) < 0 ||
	    !flow_is_on_loopback(&f) || !f.local_port)
		return -EBADMSG;
	socket_disconnect(at->fd); /* undoes criu's shutdown() */
	r = bind_end(s, at, &f);
	return r < 0 ? r : open_end(at, &f, &m->data, next);
}

int inner_put_back(const struct job_sockets *s, const Sockets__Input *from)
{
	const uint32_t next = arc4random();
	int r = 0;

	for (size_t i = 0; r == 0 && i < from->n_ended; i++)
		if (from->ended[i]->has_open_flow)
			r = put_back_end(s, from->ended[i], next);
	/* Each end now asks the other for its window, so all must exist. */
	for (size_t i = 0; r == 0 && i < from->n_ended; i++) {
		const Sockets__Ended *m = from->ended[i];

		if (m->has_open_flow)
			r = socket_leave_repair(job_sockets_find(s, m->pid, m->fd)->fd,
						TCP_REPAIR_OFF);
	}
	return r;
}
