/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the end of connections whose sockets the job still holds, perhaps with unread data. criu
 * restores such a socket as an open connection. Its peer would reset that, and the job would read
 * an error where it expects the end of the data.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>

#include "ckpt/sockets/sockets_priv.h"

/* The state is the first byte of struct tcp_info. */
static uint8_t tcp_state(int fd)
{
	uint8_t state = 0;
	socklen_t len = sizeof(state);

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &state, &len);
	return state;
}

int finished_read(const struct job_sockets *s, Sockets__State *to)
{
	Sockets__Finished m = SOCKETS__FINISHED__INIT;

	m.has_pid = m.has_fd = m.has_failed = true;
	for (const struct job_socket *at = s->list; at < s->list + s->count; at++) {
		struct pollfd p = {.fd = at->fd};

		if (!at->tcp || tcp_state(at->fd) != TCP_CLOSE)
			continue;
		m.pid = at->pid;
		m.fd = at->number;
		m.failed = poll(&p, 1, 0) > 0 && p.revents & POLLERR;
		if (!MSG_APPEND(to, finished, &m))
			return -ENOMEM;
	}
	return 0;
}

/* Plays the peer's FIN or RST. Our own FIN counts as sent while the send queue is selected. */
static int finish_again(int fd, bool failed)
{
	uint32_t received, sent;
	struct flow f;
	int r;

	if (socket_flow(fd, &f) < 0 ||
	    socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON) < 0)
		return -errno;
	received = socket_queue_end(fd, TCP_RECV_QUEUE);
	(void)socket_queue_end(fd, TCP_SEND_QUEUE);
	(void)shutdown(fd, SHUT_WR);
	sent = socket_queue_end(fd, TCP_SEND_QUEUE);
	r = socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_OFF_NO_WP);
	/* That has cleared SO_REUSEADDR, without which a restarted server could not listen. */
	(void)socket_set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	return r < 0 ? r
		     : socket_inject_flags(&f, failed ? TH_RST : TH_FIN | TH_ACK, received, sent);
}

/* criu drops the error of a failed connect(). A connection to port 0 leaves ECONNREFUSED. */
static int fail_again(int fd)
{
	const int flags = fcntl(fd, F_GETFL);
	union socket_address to;
	socklen_t len = sizeof(to);

	if (getsockname(fd, &to.sa, &len) < 0 || fcntl(fd, F_SETFL, flags | O_NONBLOCK) < 0)
		return -errno;
	to.in.sin_port = 0;
	(void)connect(fd, &to.sa, len);
	return fcntl(fd, F_SETFL, flags) < 0 ? -errno : 0;
}

int finished_put_back(const struct job_sockets *s, const Sockets__State *from)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < from->n_finished; i++) {
		const Sockets__Finished *m = from->finished[i];
		const struct job_socket *at = job_sockets_find(s, m->pid, m->fd);

		if (!at || !at->tcp)
			continue;
		if (tcp_state(at->fd) != TCP_CLOSE)
			r = finish_again(at->fd, m->failed);
		else if (m->failed)
			r = fail_again(at->fd);
	}
	return r;
}
