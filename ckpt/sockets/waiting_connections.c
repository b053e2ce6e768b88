/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the connections that a job has not accepted yet, which criu cannot save.
 *
 * Taking: we accept each connection ourselves, read its state in repair mode, and close it
 * silently. A half-open connection gets a forged ACK first, so that it can be accepted.
 *
 * Putting back: we play the client's part of the handshake again, and then send its data. The
 * listener must choose the same initial sequence number as before. It does so if the SYN replaces a
 * connection in TIME_WAIT: Linux then starts at a fixed distance from where that one ended
 * (tcp_timewait_state_process()). No such way exists to choose the offset of TCP timestamps, so
 * jobs do not use them.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/sockios.h>

#include "ckpt/sockets/listeners.h"
#include "ckpt/sockets/sockets_priv.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"

/* From the end of a connection in TIME_WAIT to the start of its successor. */
#define REUSE_DISTANCE (65535u + 2)
#define FAR_BEHIND (1u << 30) /* a distance in sequence numbers that is outside any window */
#define SEGMENT_MAX 15000u    /* with its headers it just fits into 16 KiB of kernel memory */
#define ANSWER_MS 50          /* the kernel usually answers a packet before sendto() returns */
#define CHECK_TRIES 20

/* In older releases of glibc, struct tcp_info ends before the peer's window. */
union tcp_info_long {
	struct {
		uint8_t skipped[228];
		uint32_t snd_wnd;
	};
	struct tcp_info known;
};

static bool is_readable(int fd, int timeout_ms)
{
	return fd_poll(fd, POLLIN, timeout_ms) & POLLIN;
}

/* ------------------------------------------------------------------ taking */

/* Saves the accepted connection @fd, and makes it close silently. */
static int save_connection(int fd, bool half_open, Sockets__State *to)
{
	Sockets__Connection c = SOCKETS__CONNECTION__INIT;
	union tcp_info_long info = {0};
	socklen_t len = sizeof(info);
	_cleanup_free_ uint8_t *data = NULL;
	struct flow flow;
	int unread;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) < 0)
		return -errno;
	if (info.known.tcpi_state == TCP_CLOSE)
		return 0; /* the client has reset it */
	if (socket_flow(fd, &flow) < 0 || ioctl(fd, SIOCINQ, &unread) < 0 ||
	    socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON) < 0)
		return -errno;
	c.has_flow = c.has_half_open = c.has_own_start = c.has_client_start = c.has_mss = true;
	c.has_sack = c.has_window = c.has_data = c.has_ended = true;
	c.flow = (ProtobufCBinaryData){sizeof(flow), (uint8_t *)&flow};
	c.half_open = half_open;
	c.ended = info.known.tcpi_state == TCP_CLOSE_WAIT;
	c.own_start = socket_queue_end(fd, TCP_SEND_QUEUE) - 1;
	c.client_start = socket_queue_end(fd, TCP_RECV_QUEUE) - (uint32_t)(unread + c.ended) - 1;
	c.mss = (uint32_t)socket_get_int(fd, IPPROTO_TCP, TCP_MAXSEG);
	c.has_window_scale = !!(info.known.tcpi_options & TCPI_OPT_WSCALE);
	c.window_scale = info.known.tcpi_snd_wscale;
	c.has_own_scale = true;
	c.own_scale = info.known.tcpi_rcv_wscale;
	c.sack = !!(info.known.tcpi_options & TCPI_OPT_SACK);
	c.window = info.snd_wnd;
	data = malloc((size_t)unread + 1);
	if (!data)
		return -ENOMEM;
	if (unread && recv(fd, data, (size_t)unread, MSG_PEEK | MSG_DONTWAIT) != unread)
		return -EIO;
	c.data = (ProtobufCBinaryData){(size_t)unread, data};
	return MSG_APPEND(to, connections, &c) ? 0 : -ENOMEM;
}

static int accept_all(const struct listeners *l, bool half_open, Sockets__State *to)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < l->count; i++) {
		while (r == 0 && is_readable(l->list[i].fd, 0)) {
			_cleanup_fd_ int fd = accept4(l->list[i].fd, NULL, NULL, SOCK_CLOEXEC);

			if (fd < 0)
				r = errno == ECONNABORTED ? 0 : -errno;
			else
				r = save_connection(fd, half_open, to);
		}
	}
	return r;
}

/* Waits for the next packet with only an ACK that the job sends on @f. */
static bool sniff_ack(int sniffer, const struct flow *f, struct ip_packet *ret)
{
	const struct flow wanted = flow_reversed(f);
	const int64_t until = clock_ms() + ANSWER_MS;
	uint8_t buf[IP_HEADERS_MAX];
	ssize_t n;

	/* On a busy node the time may be up before we have read what is already there. */
	while (is_readable(sniffer, clock_ms() < until ? ANSWER_MS : 0)) {
		n = recv(sniffer, buf, sizeof(buf), MSG_DONTWAIT);
		if (n > 0 && ip_packet_read(buf, (size_t)n, ret) && ret->flags == TH_ACK &&
		    !memcmp(&ret->flow, &wanted, sizeof(wanted)))
			return true;
	}
	return false;
}

/* Learns the sequence numbers from the answer to a segment outside of the window, and sends ACK. */
static int complete_handshake(int sniffer, const struct flow *f)
{
	struct ip_packet answer;
	int r = 0;

	/* One of two numbers that lie far apart is outside. */
	for (uint32_t seq = 0; r == 0 && seq <= FAR_BEHIND; seq += FAR_BEHIND) {
		r = socket_inject_flags(f, 0, seq, 0);
		if (r == 0 && sniff_ack(sniffer, f, &answer))
			return socket_inject_flags(f, TH_ACK, answer.ack, answer.seq);
	}
	return r < 0 ? r : -ENOTCONN;
}

/* Returns 0 if @f has timed out or its listener was closed, and -EAGAIN if it is still there. */
static int check_vanished(const struct flow *f)
{
	_cleanup_(socket_table_done) struct socket_table t = {0};
	const int r = socket_table_read(&t, IPPROTO_TCP);

	for (size_t i = 0; r >= 0 && i < t.count; i++)
		if (!memcmp(&t.rows[i].flow, f, sizeof(*f)))
			return -EAGAIN;
	return r < 0 ? r : 0;
}

static int take_half_open(const struct listeners *listeners, const struct flow *f, int *sniffer,
			  Sockets__State *to)
{
	const size_t before = to->n_connections;
	int r;

	if (*sniffer < 0)
		*sniffer = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_ALL));
	if (*sniffer < 0)
		return -errno;
	r = complete_handshake(*sniffer, f);
	if (r == -ENOTCONN)
		return check_vanished(f);
	for (int tries = 0; r == 0 && tries < CHECK_TRIES; tries++) {
		r = accept_all(listeners, true, to);
		if (to->n_connections > before)
			return r;
		usleep(1000);
	}
	return r < 0 ? r : -EAGAIN;
}

int connections_take(const struct job_sockets *s, const struct socket_table *t, int *sniffer,
		     Sockets__State *to)
{
	_cleanup_(listeners_return) struct listeners l = {0};
	int r = listeners_borrow(&l, s);

	if (r == 0)
		r = accept_all(&l, false, to);
	for (size_t i = 0; r == 0 && i < t->count; i++)
		if (t->rows[i].state == TCP_SYN_RECV)
			r = take_half_open(&l, &t->rows[i].flow, sniffer, to);
	return r;
}

/* ------------------------------------------------------------------ putting back */

static int set_queue_end(int fd, int queue, uint32_t seq)
{
	const int r = socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR_QUEUE, queue);

	return r < 0 ? r : socket_set_int(fd, IPPROTO_TCP, TCP_QUEUE_SEQ, (int)seq);
}

/* Leaves a connection in TIME_WAIT whose successor will start with the sequence numbers of @c. */
static int make_predecessor(const struct flow *f, const Sockets__Connection *c)
{
	const union socket_address local = socket_address_make(&f->local, f->local_port);
	const union socket_address remote = socket_address_make(&f->remote, f->remote_port);
	const uint32_t own_end = c->own_start - REUSE_DISTANCE;
	const uint32_t client_end = c->client_start - FAR_BEHIND;
	_cleanup_fd_ int fd = socket(flow_family(f), SOCK_STREAM | SOCK_CLOEXEC, 0);
	int r;

	/* While the send queue is selected, our FIN counts as sent without leaving the socket. */
	if (fd < 0 || socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, TCP_REPAIR_ON) < 0 ||
	    set_queue_end(fd, TCP_RECV_QUEUE, client_end) < 0 ||
	    set_queue_end(fd, TCP_SEND_QUEUE, own_end - 1) < 0 ||
	    bind(fd, &local.sa, sizeof(local)) < 0 || connect(fd, &remote.sa, sizeof(remote)) < 0 ||
	    shutdown(fd, SHUT_WR) < 0)
		return -errno;
	r = socket_inject_flags(f, TH_FIN | TH_ACK, client_end, own_end);
	return r < 0 ? r : is_readable(fd, ANSWER_MS) ? 0 : -ETIMEDOUT;
}

static int send_syn(const struct flow *f, const Sockets__Connection *c)
{
	uint8_t options[12] = {TCPOPT_MAXSEG, TCPOLEN_MAXSEG, (uint8_t)(c->mss >> 8),
			       (uint8_t)c->mss};
	uint8_t *next = options + TCPOLEN_MAXSEG;

	if (c->sack) {
		*next++ = TCPOPT_SACK_PERMITTED;
		*next++ = TCPOLEN_SACK_PERMITTED;
	}
	if (c->has_window_scale) {
		*next++ = TCPOPT_WINDOW;
		*next++ = TCPOLEN_WINDOW;
		*next = (uint8_t)c->window_scale;
	}
	return socket_inject(&(struct ip_packet){.flow = *f,
						 .protocol = IPPROTO_TCP,
						 .flags = TH_SYN,
						 .seq = c->client_start,
						 .window = UINT16_MAX,
						 .options = options,
						 .options_len = sizeof(options)});
}

/* Sends the ACK that ends the handshake, then the client's data and FIN. */
static int send_data(const struct flow *f, const Sockets__Connection *c)
{
	const uint32_t window = c->window >> (c->window_scale & 15);
	struct ip_packet p = {
		.flow = *f,
		.protocol = IPPROTO_TCP,
		.flags = TH_ACK,
		.seq = c->client_start + 1,
		.ack = c->own_start + 1,
		.window = window < UINT16_MAX ? (uint16_t)window : UINT16_MAX,
	};
	int r = socket_inject(&p);

	for (size_t done = 0; r == 0 && done < c->data.len; done += p.len) {
		p.data = c->data.data + done;
		p.len = c->data.len - done < SEGMENT_MAX ? c->data.len - done : SEGMENT_MAX;
		r = socket_inject(&p);
		/* The window opens only with an ACK. Linux answers a duplicate at once. */
		if (r == 0)
			r = socket_inject(&p);
		p.seq += (uint32_t)p.len;
	}
	p.flags |= TH_FIN;
	p.len = 0;
	return r == 0 && c->ended ? socket_inject(&p) : r;
}

static int compare_flows(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct flow));
}

/* Returns 0 if each connection waits again with all its data. */
static int check_connections(Sockets__Connection *const *list, size_t count)
{
	_cleanup_(socket_table_done) struct socket_table t = {0};
	const int r = socket_table_read(&t, IPPROTO_TCP);

	if (r < 0 || !t.count)
		return r < 0 ? r : -ENOTCONN;
	qsort(t.rows, t.count, sizeof(*t.rows), compare_flows);
	for (size_t i = 0; i < count; i++) {
		const Sockets__Connection *c = list[i];
		const struct socket_row *row =
			bsearch(c->flow.data, t.rows, t.count, sizeof(*t.rows), compare_flows);

		if (!row || (row->state == TCP_SYN_RECV && !c->half_open) ||
		    row->unread < c->data.len)
			return -ENOTCONN;
	}
	return 0;
}

static int replay(struct listeners *l, const struct flow *f, const Sockets__Connection *c)
{
	int r = make_predecessor(f, c);

	listeners_expect(l, f->local_port, c->own_scale, c->data.len);
	if (r == 0)
		r = send_syn(f, c);
	return r < 0 || c->half_open ? r : send_data(f, c);
}

int connections_put_back(const struct job_sockets *s, const Sockets__State *from,
			 bool internal_only)
{
	_cleanup_free_ Sockets__Connection **done = calloc(from->n_connections + 1, sizeof(*done));
	_cleanup_(listeners_return) struct listeners l = {0};
	int r = done ? listeners_borrow(&l, s) : -ENOMEM;
	size_t count = 0;
	struct flow f;

	/* The half-open ones go first: a listener whose queue is full ignores a SYN. */
	for (int half_open = 1; half_open >= 0; half_open--) {
		for (size_t i = 0; r == 0 && i < from->n_connections; i++) {
			Sockets__Connection *c = from->connections[i];

			r = state_flow(&c->flow, &f);
			if (r < 0 || c->half_open != half_open ||
			    (internal_only && !flow_is_internal(&f)))
				continue;
			r = replay(&l, &f, c);
			done[count++] = c;
		}
	}
	for (int tries = 1; r == 0 && count && check_connections(done, count) < 0; tries++) {
		r = tries == CHECK_TRIES ? -ENOTCONN : 0;
		usleep(1000);
	}
	return r;
}
