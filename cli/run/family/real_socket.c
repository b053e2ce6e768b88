/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Peeks at a socket's input, and writes the job's output to it; see real_socket.h. */
#include "cli/run/family/real_socket.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>

#include "common/fd.h"
#include "common/pack.h"

#define LENGTH_BYTES 4

static uint8_t buffer[LANE_WINDOW];

static int consume(struct real_socket *s, size_t len)
{
	if (!len || len > s->peeked.len)
		return -EPROTO;
	if (recv(s->fd, buffer, len, MSG_DONTWAIT) != (ssize_t)len ||
	    memcmp(buffer, fifo_data(&s->peeked), len) != 0)
		return -ESTALE;
	fifo_drop(&s->peeked, len);
	return 0;
}

int real_socket_take(struct real_socket *s, const struct lane_record *r)
{
	uint8_t length[LENGTH_BYTES];

	if (r->kind == LANE_TAKEN)
		return consume(s, (uint32_t)r->value);
	if (r->kind == LANE_END) {
		s->is_output_ending |= (r->value & LANE_END_OUTPUT) != 0;
		if (r->value & LANE_END_INPUT)
			(void)shutdown(s->fd, SHUT_RD);
		return 0;
	}
	le_put(length, r->len, sizeof(length));
	if (fifo_put(&s->output, length, sizeof(length), SSIZE_MAX) < 0)
		return -ENOMEM;
	return fifo_put(&s->output, r->data, r->len, SSIZE_MAX);
}

/* Each record gets a call of its own, so that no other writer comes between its bytes. */
static void write_output(struct real_socket *s)
{
	while (s->output.len) {
		const uint8_t *record = s->output.buf + s->output.head;
		const uint32_t len = le_get32(record);
		const ssize_t n = send(s->fd, record + LENGTH_BYTES + s->begun_bytes,
				       len - s->begun_bytes, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (n < 0 && errno == EAGAIN)
			return;
		/* No later byte may follow the gap. */
		if (n < 0 && !s->has_failed)
			(void)shutdown(s->fd, SHUT_WR);
		s->has_failed |= n < 0;
		s->begun_bytes = n < 0 ? len : s->begun_bytes + (size_t)n;
		if (s->begun_bytes < len)
			continue;
		fifo_drop(&s->output, LENGTH_BYTES + len);
		s->begun_bytes = 0;
		s->written_bytes += len + LANE_RECORD_BYTES;
	}
	if (s->is_output_ending)
		(void)shutdown(s->fd, SHUT_WR);
	s->is_output_ending = false;
}

/* Any user may have twice the usual buffer. One that TCP has tuned is larger than that. */
static void overfill(struct real_socket *s)
{
	const int size = socket_get_int(s->fd, SOL_SOCKET, SO_SNDBUF);
	const int locks = socket_get_int(s->fd, SOL_SOCKET, SO_BUF_LOCK);

	if (s->is_tcp && !(locks & SEND_BUFFER_IS_SET))
		return;
	s->is_overfull = true;
	(void)socket_set_int(s->fd, SOL_SOCKET, SO_SNDBUF, INT_MAX);
	write_output(s);
	(void)socket_set_int(s->fd, SOL_SOCKET, SO_SNDBUF, size / 2);
	(void)socket_set_int(s->fd, SOL_SOCKET, SO_BUF_LOCK, locks);
}

/* A shared connection's stand-in is small, so the job needs all room in the real one. */
static void ask_for_output(struct real_socket *s)
{
	if (s->written_bytes < LANE_OUTPUT_WINDOW / 4 ||
	    ((s->is_read || s->is_overfull) && !s->has_failed && !fd_poll(s->fd, POLLOUT, 0)))
		return;
	lane_tell(s->lane, LANE_TAKEN, s->id, (int32_t)s->written_bytes);
	s->written_bytes = 0;
	s->is_overfull = false;
}

/* Returns 1 if the guest now has all input, 0 if not, or -ENOMEM. */
static int send_input(struct real_socket *s)
{
	struct iovec part = {.iov_base = buffer};
	struct msghdr m = {.msg_iov = &part, .msg_iovlen = 1};
	int waiting = 0;
	ssize_t n = 0;

	(void)ioctl(s->fd, FIONREAD, &waiting);
	part.iov_len = MIN((size_t)waiting, sizeof(buffer));
	if (part.iov_len > s->peeked.len)
		n = recvmsg(s->fd, &m, MSG_PEEK | MSG_DONTWAIT);
	s->needs_home = m.msg_flags & MSG_CTRUNC || fd_poll(s->fd, POLLPRI, 0) & POLLPRI;
	if (s->needs_home) {
		lane_tell(s->lane, LANE_NEEDS_HOME, s->id, 0);
		return 0;
	}
	while ((ssize_t)s->peeked.len < n) {
		const struct lane_record r = {LANE_DATA, s->id, 0, buffer + s->peeked.len,
					      MIN((size_t)n - s->peeked.len, LANE_DATA_MAX)};

		if (fifo_put(&s->peeked, r.data, r.len, LANE_WINDOW) < 0)
			return -ENOMEM;
		lane_send(s->lane, r);
	}
	return s->peeked.len >= (size_t)waiting;
}

int real_socket_serve(struct real_socket *s)
{
	unsigned int ends = 0;
	int events, has_all;

	write_output(s);
	if (s->output.len)
		overfill(s);
	if (!s->id)
		return 0;
	/* Look before the input, because more may arrive together with its end. */
	events = fd_poll(s->fd, POLLRDHUP, 0);
	has_all = s->is_read && !s->needs_home ? send_input(s) : 0;
	if (has_all < 0)
		return has_all;
	if (has_all && (events & POLLERR || (s->is_tcp && s->has_failed)))
		ends = LANE_END_RESET;
	else if (has_all && events & POLLRDHUP)
		ends = LANE_END_OUTPUT;
	if (!s->is_tcp && (events & POLLHUP || s->has_failed))
		ends |= LANE_END_INPUT;
	if (ends & ~s->told_ends)
		lane_tell(s->lane, LANE_END, s->id, (int32_t)ends);
	s->told_ends |= ends;
	ask_for_output(s);
	return 0;
}

bool real_socket_has_output(const struct real_socket *s)
{
	return s->output.len;
}

void real_socket_disown(struct real_socket *s)
{
	fifo_clear(&s->peeked);
	s->id = s->told_ends = s->written_bytes = 0;
	s->needs_home = false;
}

void real_socket_done(struct real_socket *s)
{
	fifo_clear(&s->peeked);
	fifo_clear(&s->output);
}
