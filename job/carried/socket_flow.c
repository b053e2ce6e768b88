/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a job its input, and finds out how much it has read; see socket_flow.h. */
#include "job/carried/socket_flow.h"

#include <errno.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <linux/sockios.h>
#include <linux/tcp.h>

#include "common/fd.h"

static bool is_tcp(const struct socket_flow *f)
{
	return f->stand_in->facts.family != AF_UNIX;
}

static size_t queue_bytes(int fd, unsigned long queue)
{
	int bytes = 0;

	return ioctl(fd, queue, &bytes) < 0 ? 0 : (size_t)bytes;
}

int socket_flow_take(struct socket_flow *f, const struct lane_record *r)
{
	if (r->kind == LANE_TAKEN)
		f->unwritten -= MIN(f->unwritten, (uint32_t)r->value);
	else if (r->kind == LANE_END)
		f->due_ends |= (uint32_t)r->value & (2 * LANE_END_RESET - 1) & ~f->done_ends;
	else if (!r->len || r->len + f->input.len + (f->given - f->taken) > LANE_WINDOW)
		return -EPROTO;
	else
		return fifo_put(&f->input, r->data, r->len, LANE_WINDOW);
	return 0;
}

static void tell_end(struct socket_flow *f, enum lane_end end)
{
	if (!(f->told_ends & end))
		lane_tell(f->lane, LANE_END, f->id, end);
	f->told_ends |= end;
}

static void tell_taken(struct socket_flow *f, uint64_t taken)
{
	if (taken <= f->taken || taken > f->given)
		return;
	lane_tell(f->lane, LANE_TAKEN, f->id, (int32_t)(taken - f->taken));
	f->taken = taken;
}

static bool may_read(const struct socket_flow *f, enum flow_pace pace)
{
	return !f->has_read_all && !lane_is_full(f->lane) &&
	       (pace != FLOW_AS_USUAL || (f->has_turn && f->unwritten < LANE_OUTPUT_WINDOW));
}

static bool has_waiting_output(struct socket_flow *f)
{
	const bool has_any = fd_poll(f->stand_in->fd, POLLIN, 0);

	f->has_turn &= has_any;
	return has_any;
}

/* Reads only what is there at first, so that a record ends where a write has ended. */
static void take_output(struct socket_flow *f, enum flow_pace pace)
{
	static uint8_t buffer[LANE_DATA_MAX];
	const int fd = f->stand_in->fd;

	while (may_read(f, pace) && has_waiting_output(f)) {
		const size_t waiting = queue_bytes(fd, FIONREAD);
		struct iovec part = {buffer, MIN(MAX(waiting, 1), sizeof(buffer))};
		struct msghdr m = {.msg_iov = &part, .msg_iovlen = 1};
		const ssize_t n = recvmsg(fd, &m, 0);

		if (n < 0 && errno == EAGAIN)
			return;
		f->has_lost_extras |= (m.msg_flags & MSG_CTRUNC) != 0;
		if (f->before_output)
			f->before_output(f->arg);
		if (n <= 0) {
			f->has_read_all = true;
			f->is_reset |= n < 0;
			return;
		}
		lane_send(f->lane, (struct lane_record){LANE_DATA, f->id, 0, buffer, (size_t)n});
		f->output_mark = lane_mark(f->lane);
		f->unwritten += (size_t)n + LANE_RECORD_BYTES;
		f->talk->bytes += (size_t)n;
		f->talk->turns += f->has_new_input;
		f->has_new_input = false;
	}
}

void socket_flow_flush(struct socket_flow *f)
{
	take_output(f, FLOW_FLUSH);
}

static void give_input(struct socket_flow *f)
{
	const ssize_t n = send(f->stand_in->fd, fifo_data(&f->input), f->input.len, MSG_NOSIGNAL);

	if (n > 0) {
		fifo_drop(&f->input, (size_t)n);
		f->given += (size_t)n;
		f->talk->bytes += (size_t)n;
		f->has_new_input = true;
	} else if (errno == EPIPE || errno == ECONNRESET) {
		f->is_reset |= errno == ECONNRESET;
		fifo_clear(&f->input);
		tell_end(f, LANE_END_INPUT);
	}
}

/* A reset would drop what we have not sent yet. */
static void give_ends(struct socket_flow *f)
{
	const int fd = f->stand_in->fd;
	const bool has_given_all = !f->input.len && !queue_bytes(fd, SIOCOUTQNSD);
	const unsigned int ends = f->due_ends & (has_given_all ? ~0u : LANE_END_INPUT);

	if (ends & LANE_END_RESET)
		stand_in_reset(f->stand_in, f->cgroup);
	else if (ends & LANE_END_INPUT)
		(void)shutdown(fd, ends & LANE_END_OUTPUT ? SHUT_RDWR : SHUT_RD);
	else if (ends & LANE_END_OUTPUT)
		(void)shutdown(fd, SHUT_WR);
	f->has_read_all |= (ends & LANE_END_RESET) != 0;
	f->done_ends |= ends;
	f->due_ends &= ~ends;
}

bool socket_flow_serve(struct socket_flow *f, enum flow_pace pace)
{
	enum stand_in_state state;
	size_t unread;

	take_output(f, pace);
	state = stand_in_look(f->stand_in, &unread);
	if (state == STAND_IN_CLOSED) {
		/* The close of a socket with unread input shows as an error at our end. */
		take_output(f, FLOW_FLUSH);
		fifo_clear(&f->input);
		if (!f->has_read_all)
			return true;
		f->is_reset |= socket_get_int(f->stand_in->fd, SOL_SOCKET, SO_ERROR) != 0;
		if (!f->is_reset)
			tell_taken(f, f->given);
		lane_tell(f->lane, LANE_CLOSE, f->id, f->is_reset);
		return false;
	}
	tell_taken(f, f->given - MIN(unread, f->given));
	if (f->has_read_all && !f->is_reset)
		tell_end(f, LANE_END_OUTPUT);
	if (f->input.len && pace != FLOW_SETTLE)
		give_input(f);
	if (f->due_ends && state == STAND_IN_HELD && pace != FLOW_SETTLE)
		give_ends(f);
	return true;
}

short socket_flow_events(const struct socket_flow *f)
{
	return (short)((may_read(f, FLOW_AS_USUAL) ? POLLIN : 0) | (f->input.len ? POLLOUT : 0));
}

bool socket_flow_needs_looks(const struct socket_flow *f)
{
	return f->taken < f->given || f->has_read_all || f->due_ends;
}

bool socket_flow_has_output(struct socket_flow *f)
{
	return !f->has_read_all && (fd_poll(f->stand_in->fd, POLLIN, 0) ||
				    stand_in_look(f->stand_in, &(size_t){0}) == STAND_IN_CLOSED);
}

static uint64_t received_bytes(const struct socket_flow *f, int fd)
{
	struct tcp_info info = {0};

	if (!is_tcp(f))
		return f->given;

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)});
	return MIN(info.tcpi_bytes_received, f->given); /* a FIN counts as a byte */
}

bool socket_flow_settle(struct socket_flow *f, int job_end)
{
	const uint64_t received = received_bytes(f, job_end);
	const size_t unread = queue_bytes(job_end, FIONREAD);

	if (received != received_bytes(f, job_end))
		return false;
	tell_taken(f, received - unread);
	if (!(f->done_ends & LANE_END_OUTPUT) && fd_poll(job_end, POLLRDHUP, 0) & POLLRDHUP)
		tell_end(f, LANE_END_INPUT);
	if (is_tcp(f) && queue_bytes(job_end, SIOCOUTQ)) {
		const int no_delay = socket_get_int(job_end, IPPROTO_TCP, TCP_NODELAY);

		(void)socket_set_int(job_end, IPPROTO_TCP, TCP_NODELAY, 1); /* passes a cork */
		(void)socket_set_int(job_end, IPPROTO_TCP, TCP_NODELAY, no_delay);
		(void)socket_set_int(f->stand_in->fd, IPPROTO_TCP, TCP_QUICKACK, 1);
		return false;
	}
	return !socket_flow_has_output(f);
}

void socket_flow_done(struct socket_flow *f)
{
	fifo_clear(&f->input);
}
