/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the deputy's sockets to mosixd and to the guest; see connection.h. */
#include "cli/run/deputy/connection.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/run/deputy/hold_thread.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/net/message.h"

#define REDIAL_MS 200
#define LOST_MS 1000
#define ACK_FLUSH_MS 1000
#define ACK_INSIST_MS 10000 /* enough for a restart of mosixd */
/* Large enough to keep a path busy, small enough not to delay signals for long. */
#define PATH_QUEUE (128u << 10)

struct connection {
	struct endpoint *ep;
	struct lane *lane;
	uint64_t job;

	struct chan *daemon; /* NULL while there is no daemon */
	int64_t redial_ms;
	bool is_heir;
	int predecessor; /* a pipe whose end lets the former deputy exit; or -1 */

	bool path_up;
	int64_t path_down_ms; /* when the path last went down, or the deputy began */
	uint32_t gen;         /* generation of the copy at the other end of the path */
	struct chan *direct;  /* direct path to the guest; NULL: through the daemon */
};

struct connection *connection_new(struct endpoint *ep, struct lane *lane)
{
	struct connection *c = malloc(sizeof(*c));

	if (c)
		*c = (struct connection){
			.ep = ep, .lane = lane, .predecessor = -1, .path_down_ms = clock_ms()};
	return c;
}

void connection_free(struct connection *c)
{
	if (!c)
		return;
	chan_free(c->daemon);
	chan_free(c->direct);
	free(c);
}

uint64_t connection_job(const struct connection *c)
{
	return c->job;
}

void connection_set_job(struct connection *c, uint64_t job)
{
	c->job = job;
}

static void path_down(struct connection *c)
{
	if (c->path_up) {
		endpoint_path_down(c->ep);
		lane_path_down(c->lane);
		c->path_down_ms = clock_ms();
	}
	c->path_up = false;
	c->direct = chan_free(c->direct);
}

static void control_lost(struct connection *c)
{
	if (c->path_up && !c->direct)
		path_down(c);
	c->daemon = chan_free(c->daemon);
	c->redial_ms = clock_ms() + REDIAL_MS;
}

/* Drops a path after a protocol or I/O error. The daemon sets up the next one. */
static void path_failed(struct connection *c)
{
	if (c->path_up && !c->direct)
		control_lost(c);
	else
		path_down(c);
}

/* ------------------------------------------------------------------------------ the daemon */

int connection_open(struct connection *c, struct err *e)
{
	return client_connect(&c->daemon, e);
}

void connection_close(struct connection *c)
{
	c->daemon = chan_free(c->daemon);
}

struct chan *connection_daemon(const struct connection *c)
{
	return c->daemon;
}

void connection_redial(struct connection *c)
{
	Mosix__DeputyHello hello = MOSIX__DEPUTY_HELLO__INIT;
	struct hold_threads threads;
	struct err e;

	c->redial_ms = clock_ms() + REDIAL_MS;
	if (client_connect(&c->daemon, &e) < 0)
		return;
	hello.has_job = true;
	hello.job = c->job;
	hello.has_succeeds = hello.succeeds = c->is_heir;
	threads = hold_threads_start();
	hello.has_hold_thread = hello.has_brake_thread = true;
	hello.hold_thread = threads.hold;
	hello.brake_thread = threads.brake;
	if (msg_send(c->daemon, MOSIX__MSG_TYPE__MSG_DEPUTY_HELLO, &hello.base, -1) < 0)
		control_lost(c);
}

int64_t connection_redial_ms(const struct connection *c)
{
	return c->daemon ? 0 : c->redial_ms;
}

void connection_become_heir(struct connection *c, int predecessor)
{
	c->is_heir = true;
	c->predecessor = predecessor;
	path_down(c);
	control_lost(c);
}

bool connection_is_heir(const struct connection *c)
{
	return c->is_heir;
}

void connection_note_answer(struct connection *c)
{
	c->predecessor = fd_close(c->predecessor);
}

void connection_process(struct connection *c)
{
	if (c->daemon && chan_process(c->daemon) < 0)
		control_lost(c);
}

bool connection_next(struct connection *c, struct chan_frame *ret)
{
	const int r = c->daemon ? chan_next(c->daemon, ret) : 0;

	if (r < 0)
		control_lost(c);
	return r > 0;
}

static bool send_signal(struct connection *c, int sig, bool to_all)
{
	Mosix__GuestSignal m = MOSIX__GUEST_SIGNAL__INIT;

	if (!c->daemon)
		return false;
	m.has_job = m.has_signal = true;
	m.job = c->job;
	m.signal = (uint32_t)sig;
	m.has_all = m.all = to_all;
	return msg_send(c->daemon, MOSIX__MSG_TYPE__MSG_JOB_SIGNAL, &m.base, -1) >= 0;
}

bool connection_signal(struct connection *c, int sig)
{
	return send_signal(c, sig, false);
}

bool connection_terminate_all(struct connection *c)
{
	return send_signal(c, SIGTERM, true);
}

/* A peer that closes its socket with unread data causes ECONNRESET instead of the end of file. */
static bool has_read_all(int fd, int64_t until_ms)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};
	char ignored[256];
	ssize_t n = 1;

	(void)shutdown(fd, SHUT_WR);
	while (n > 0 && poll(&p, 1, (int)MAX(until_ms - clock_ms(), 0)) > 0)
		n = read(fd, ignored, sizeof(ignored));
	return n == 0;
}

void connection_acknowledge_end(struct connection *c, int status, bool insists)
{
	const int64_t until_ms = clock_ms() + ACK_INSIST_MS;
	Mosix__JobEnded m = MOSIX__JOB_ENDED__INIT;

	m.has_job = m.has_gen = m.has_status = true;
	m.job = c->job;
	m.gen = c->gen;
	m.status = (uint32_t)status;
	for (;;) {
		const bool is_sent =
			c->daemon &&
			msg_send(c->daemon, MOSIX__MSG_TYPE__MSG_JOB_ENDED_ACK, &m.base, -1) >= 0 &&
			chan_flush(c->daemon, ACK_FLUSH_MS) == 0;

		if (!insists || (is_sent && has_read_all(chan_fd(c->daemon), until_ms)) ||
		    clock_ms() >= until_ms)
			return;
		control_lost(c);
		(void)poll(NULL, 0, REDIAL_MS);
		connection_redial(c);
	}
}

/* -------------------------------------------------------------------------------- the path */

bool connection_path_up(struct connection *c, const Mosix__LinkUp *m)
{
	struct stream *s = NULL;
	struct chan *direct = NULL;

	if (m->direct) {
		int fd = chan_take_fd(c->daemon);

		if (fd < 0 || stream_new_plain(&s, fd) < 0 ||
		    chan_new(&direct, s, LINK_BODY_MAX, 2 * PATH_QUEUE) < 0)
			return false;
	}
	path_down(c);
	c->direct = direct;
	c->gen = m->gen;
	c->path_up = true;
	endpoint_path_up(c->ep);
	return true;
}

void connection_path_down(struct connection *c, uint32_t gen)
{
	if (gen == c->gen)
		path_down(c);
}

bool connection_is_lost(const struct connection *c)
{
	return !endpoint_is_synced(c->ep) && clock_ms() - c->path_down_ms >= LOST_MS;
}

void connection_restart_clock(struct connection *c)
{
	c->path_down_ms = clock_ms();
}

void connection_want(const struct connection *c, struct pollfd *ret_daemon,
		     struct pollfd *ret_direct)
{
	*ret_daemon = client_pollfd(c->daemon);
	*ret_direct = client_pollfd(c->direct);
}

/* Passes a frame to the endpoint. Ignores frames that another copy sent before the path changed. */
static int receive_link_frame(struct connection *c, const struct chan_frame *f)
{
	struct link_frame lf;
	uint64_t job;
	uint32_t gen;
	int r;

	r = link_frame_unpack(f->body, f->len, &job, &gen, &lf);
	if (r < 0)
		return r;
	if (!c->path_up || job != c->job || gen != c->gen)
		return 0;
	return lf.is_of_lane ? lane_receive(c->lane, &lf) : endpoint_receive(c->ep, &lf);
}

void connection_receive_relayed(struct connection *c, const struct chan_frame *f)
{
	if (!c->direct && receive_link_frame(c, f) < 0)
		path_failed(c);
}

bool connection_receive_direct(struct connection *c)
{
	struct chan_frame f;
	bool any = false;
	int r;

	if (!c->direct)
		return false;
	r = chan_process(c->direct);
	while (r >= 0 && (r = chan_next(c->direct, &f)) > 0) {
		any = true;
		if (f.type == MOSIX__MSG_TYPE__MSG_LINK)
			r = receive_link_frame(c, &f);
	}
	if (r < 0)
		path_failed(c);
	return any;
}

static int send_frame(struct connection *c, struct chan *path, const struct link_frame *f)
{
	uint8_t head[LINK_REF + LINK_HEADER];

	if (f->len > LINK_DATA_MAX)
		return -EMSGSIZE;
	link_frame_pack(c->job, c->gen, f, head);
	return chan_send_parts(path, MOSIX__MSG_TYPE__MSG_LINK, head, sizeof(head), f->data,
			       f->len);
}

bool connection_fill_path(struct connection *c)
{
	struct chan *path = c->direct ? c->direct : c->daemon;
	struct link_frame f;
	bool any = false;

	while (c->path_up && chan_queued(path) < PATH_QUEUE &&
	       (endpoint_next_to_send(c->ep, &f) || lane_next_to_send(c->lane, &f))) {
		any = true;
		/* The next read reports a broken channel again. */
		if (send_frame(c, path, &f) < 0)
			break;
	}
	return any;
}
