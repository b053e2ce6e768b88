/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the end of connections whose sockets the job still holds, perhaps with unread data. criu
 * drops such a socket's pending error, so that a broken stream would look complete. It may also
 * restore the socket as an open connection, which the peer would then reset.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>

#include "ckpt/sockets/sockets_priv.h"
#include "ckpt/sockets/unread_input.h"
#include "common/cleanup.h"
#include "common/fd.h"

int finished_read(const struct job_sockets *s, Sockets__State *to)
{
	Sockets__Finished m = SOCKETS__FINISHED__INIT;

	m.has_pid = m.has_fd = m.has_failed = true;
	for (const struct job_socket *at = s->list; at < s->list + s->count; at++) {
		union socket_address peer;

		if (!at->tcp || socket_tcp_info(at->fd).tcpi_state != TCP_CLOSE)
			continue;
		m.pid = at->pid;
		m.fd = at->number;
		m.failed = fd_poll(at->fd, 0, 0) & POLLERR;
		m.peer = (ProtobufCBinaryData){socket_last_peer(at->fd, &peer), (uint8_t *)&peer};
		m.has_peer = m.failed && m.peer.len && socket_was_open(at->fd);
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
	r = socket_leave_repair(fd, TCP_REPAIR_OFF_NO_WP);
	return r < 0 ? r
		     : socket_inject_flags(&f, failed ? TH_RST : TH_FIN | TH_ACK, received, sent);
}

/* A connection to port 0 leaves ECONNREFUSED. */
static int refuse_again(int fd)
{
	const int flags = fcntl(fd, F_GETFL);
	union socket_address to;
	socklen_t len = sizeof(to);

	if (getsockname(fd, &to.sa, &len) < 0 || fcntl(fd, F_SETFL, flags | O_NONBLOCK) < 0)
		return -errno;
	to.in.sin_port = 0;
	socket_disconnect(fd);
	(void)connect(fd, &to.sa, len);
	return fcntl(fd, F_SETFL, flags) < 0 ? -errno : 0;
}

/* Makes a closed socket an open connection with the same unread data, so that a RST can end it. */
static int reopen_connection(int fd, const union socket_address *peer, size_t unread)
{
	_cleanup_free_ uint8_t *data = malloc(unread + 1);
	ssize_t size = 0;

	if (!data || (unread && (size = recv(fd, data, unread, MSG_DONTWAIT)) < 0))
		return -errno;
	socket_disconnect(fd);
	/* The kernel resets the window's sequence number to 0, and criu needs the two to agree. */
	if (socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON) < 0 ||
	    socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR_QUEUE, TCP_RECV_QUEUE) < 0 ||
	    socket_set_int(fd, IPPROTO_TCP, TCP_QUEUE_SEQ, 0) < 0 ||
	    connect(fd, &peer->sa, sizeof(*peer)) < 0)
		return -errno;
	for (ssize_t done = 0, n; done < size; done += n) {
		n = send(fd, data + done, (size_t)(size - done), MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n <= 0)
			return n < 0 ? -errno : -ENOBUFS;
	}
	return 0;
}

/* Gives a closed socket an error again, which the job gets after the unread data. */
static int fail_again(int fd, const ProtobufCBinaryData *saved_peer)
{
	const size_t unread = socket_unread_bytes(fd);
	union socket_address peer = {0};
	int r;

	if (saved_peer->len > sizeof(peer))
		return -EBADMSG;
	/* criu keeps the peer only with unread data, and a checkpoint may lack it. */
	if (saved_peer->len)
		memcpy(&peer, saved_peer->data, saved_peer->len);
	else if (!unread || !socket_last_peer(fd, &peer))
		return refuse_again(fd);
	r = reopen_connection(fd, &peer, unread);
	return r < 0 ? r : finish_again(fd, true);
}

int finished_put_back(const struct job_sockets *s, const Sockets__State *from)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < from->n_finished; i++) {
		const Sockets__Finished *m = from->finished[i];
		const struct job_socket *at = job_sockets_find(s, m->pid, m->fd);

		if (!at || !at->tcp)
			continue;
		if (socket_tcp_info(at->fd).tcpi_state != TCP_CLOSE)
			r = finish_again(at->fd, m->failed);
		else if (m->failed)
			r = fail_again(at->fd, &m->peer);
		/* The peer may have reset the restored socket before it could be ended here. */
		if (!m->failed)
			(void)socket_get_int(at->fd, SOL_SOCKET, SO_ERROR);
	}
	return r;
}
