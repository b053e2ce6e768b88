/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves bytes between sockets and peer links; see tunnel.h. An end sends at most WINDOW_BYTES that
 * the other has not yet written to its socket, so a slow reader never holds up the link.
 */
#include "daemon/tunnels/tunnel.h"

#include <errno.h>
#include <limits.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "daemon/base/closer.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/jobs.h"
#include "daemon/tunnels/loopback_tcp.h"

#define WINDOW_BYTES (128u << 10) /* part of the protocol */
#define CHUNK_BYTES (32u << 10)
#define TUNNELS_MAX 2048 /* of a node */
#define TUNNELS_PER_USER TEST_NUMBER("tunnels/per-user", 512)
#define FULL_LINK_SECONDS 0.01

struct tunnel_key {
	uint64_t number; /* given by the end that has opened it */
	uint32_t peer;
	uint32_t at_home; /* this is the client's end */
};

struct tunnel {
	struct mosixd *d;
	struct tunnel_key key;
	uid_t uid;            /* of the client */
	uint64_t connects_to; /* the id of the job's cgroup; 0 once the socket is connected */
	struct stream *stream;
	struct ev_io io;

	/* From the socket to the link. */
	bool has_read_all;
	uint32_t credit_bytes;
	struct ev_timer full_link; /* reading pauses while it runs */

	/* From the link to the socket. */
	enum { OUTPUT_OPEN, OUTPUT_ENDING, OUTPUT_ENDED } output;
	uint8_t *pending;
	size_t pending_bytes;
	uint32_t written_bytes; /* for which the other end has no new credit yet */

	UT_hash_handle hh;
};

static struct tunnel *find_tunnel(struct mosixd *d, const struct tunnel_key *key)
{
	struct tunnel *t;

	/* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): all bytes are set */
	HASH_FIND(hh, d->tunnels, key, sizeof(*key), t);
	return t;
}

static void tunnel_free(struct tunnel *t)
{
	HASH_DEL(t->d->tunnels, t);
	ev_io_stop(t->d->loop, &t->io);
	ev_timer_stop(t->d->loop, &t->full_link);
	stream_free(t->stream);
	free(t->pending);
	free(t);
}

/* A message that cannot be sent takes the link down, and the tunnel with it. */
static void send_data(struct mosixd *d, const struct tunnel_key *key, Mosix__TunnelData *m)
{
	m->has_number = m->has_from_home = true;
	m->number = key->number;
	m->from_home = key->at_home != 0;
	(void)node_send(d, key->peer, MOSIX__MSG_TYPE__MSG_TUNNEL_DATA, &m->base);
}

static void send_reset(struct mosixd *d, const struct tunnel_key *key)
{
	Mosix__TunnelData m = MOSIX__TUNNEL_DATA__INIT;

	m.has_reset = m.reset = true;
	send_data(d, key, &m);
}

static void tunnel_reset(struct tunnel *t)
{
	send_reset(t->d, &t->key);
	tunnel_free(t);
}

/* ------------------------------------------------------------------ the socket */

/* Sends one chunk, or the end if @may_end. Returns the number of bytes, or a negative errno. */
static int read_socket(struct tunnel *t, bool may_end)
{
	Mosix__TunnelData m = MOSIX__TUNNEL_DATA__INIT;
	uint8_t chunk[CHUNK_BYTES];
	ssize_t n;

	if (t->has_read_all || !t->credit_bytes)
		return 0;
	n = stream_read(t->stream, chunk, MIN(sizeof(chunk), t->credit_bytes));
	if (n < 0)
		return n == -EAGAIN ? 0 : (int)n;
	if (!n && !may_end)
		return -ECONNRESET;
	t->credit_bytes -= (uint32_t)n;
	t->has_read_all = n == 0;
	m.has_end = m.end = t->has_read_all;
	m.has_data = true;
	m.data = (ProtobufCBinaryData){(size_t)n, chunk};
	send_data(t->d, &t->key, &m);
	return (int)n;
}

static void note_written(struct tunnel *t, size_t bytes)
{
	Mosix__TunnelData m = MOSIX__TUNNEL_DATA__INIT;

	t->pending_bytes -= bytes;
	memmove(t->pending, t->pending + bytes, t->pending_bytes);
	if (!t->pending_bytes)
		free(steal_ptr(t->pending));
	t->written_bytes += (uint32_t)bytes;
	if (t->written_bytes < CHUNK_BYTES)
		return;
	m.has_credit = true;
	m.credit = t->written_bytes;
	t->written_bytes = 0;
	send_data(t->d, &t->key, &m);
}

static int write_socket(struct tunnel *t)
{
	if (t->pending_bytes) {
		const ssize_t n = send(t->io.fd, t->pending, t->pending_bytes, MSG_NOSIGNAL);

		if (n < 0)
			return errno == EAGAIN ? 0 : -errno;
		note_written(t, (size_t)n);
	}
	if (t->pending_bytes || t->output != OUTPUT_ENDING)
		return 0;
	t->output = OUTPUT_ENDED;
	return shutdown(t->io.fd, SHUT_WR) < 0 ? -errno : 0;
}

static void watch_socket(struct tunnel *t)
{
	int events = t->pending_bytes ? EV_WRITE : 0;

	if (!t->has_read_all && t->credit_bytes && !ev_is_active(&t->full_link))
		events |= EV_READ;
	if (events == (t->io.events & (EV_READ | EV_WRITE)))
		return;
	ev_io_stop(t->d->loop, &t->io);
	ev_io_set(&t->io, t->io.fd, events);
	if (events)
		ev_io_start(t->d->loop, &t->io);
}

static size_t link_queue_bytes(const struct tunnel *t)
{
	const struct conn *link = node_conn(t->d, t->key.peer);

	return link ? chan_queued(link->chan) : SIZE_MAX;
}

/* Writes what it can, and waits for the next event. Frees @t if it is complete or broken. */
static void advance(struct tunnel *t)
{
	const int r = write_socket(t);

	if (r < 0) {
		/* An answer may precede the reset. Only EPIPE says that it had a regular end. */
		while (link_queue_bytes(t) < CONN_HIGH_WATER && read_socket(t, r == -EPIPE) > 0)
			continue;
		tunnel_reset(t);
	} else if (t->has_read_all && t->output == OUTPUT_ENDED) {
		loopback_tcp_reset_on_close(t->io.fd, false);
		tunnel_free(t);
	} else {
		watch_socket(t);
	}
}

static void on_socket(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct tunnel *t = w->data;
	int r = 0;

	/* The port may have changed hands during the handshake. */
	if (t->connects_to && loopback_tcp_has_other_server(w->fd, t->connects_to))
		r = -ECONNREFUSED;
	else if (link_queue_bytes(t) >= CONN_LOW_WATER)
		timer_restart(loop, &t->full_link, FULL_LINK_SECONDS, 0.0);
	else if (revents & EV_READ)
		r = read_socket(t, true);
	t->connects_to = 0;
	if (r < 0)
		tunnel_reset(t);
	else
		advance(t);
}

static void on_full_link_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	watch_socket(w->data);
}

/* ------------------------------------------------------------------ opening */

static bool has_room(const struct mosixd *d, uid_t uid)
{
	unsigned int own = 0;

	for (const struct tunnel *t = d->tunnels; t; t = t->hh.next)
		own += t->uid == uid;
	return own < TUNNELS_PER_USER && HASH_COUNT(d->tunnels) < TUNNELS_MAX;
}

/* Takes @fd, even on failure. */
static struct tunnel *tunnel_new(struct mosixd *d, const struct tunnel_key *key, uid_t uid, int fd)
{
	struct stream *s;
	struct tunnel *t;

	if (stream_new_plain(&s, fd) < 0)
		return NULL;
	stream_set_guard(s, &closer_guard, uid);
	t = malloc(sizeof(*t));
	if (!t) {
		stream_free(s);
		return NULL;
	}
	*t = (struct tunnel){
		.d = d, .key = *key, .uid = uid, .stream = s, .credit_bytes = WINDOW_BYTES};
	timer_init(&t->full_link, on_full_link_timer, t);
	ev_io_init(&t->io, on_socket, fd, EV_READ | EV_WRITE);
	t->io.data = t;
	ev_io_start(d->loop, &t->io);
	HASH_ADD(hh, d->tunnels, key, sizeof(t->key), t);
	return t;
}

static uint64_t last_number;

void tunnel_open_home(const struct copy *c, uid_t uid, Mosix__Caller *caller, int fd)
{
	const struct tunnel_key key = {++last_number, jobid_home(c->key.job), true};
	Mosix__TunnelOpen m = MOSIX__TUNNEL_OPEN__INIT;

	m.has_job = m.has_gen = m.has_number = m.has_uid = true;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	m.number = key.number;
	m.uid = uid;
	m.caller = caller;
	if (!node_conn(c->d, key.peer) || !has_room(c->d, uid) ||
	    node_send(c->d, key.peer, MOSIX__MSG_TYPE__MSG_TUNNEL_OPEN, &m.base) < 0)
		closer_take_connection(fd, uid);
	else if (!tunnel_new(c->d, &key, uid, fd))
		send_reset(c->d, &key);
}

static int connect_to_daemon(struct mosixd *d, const struct tunnel_key *key,
			     const Mosix__TunnelOpen *m)
{
	const struct job *j = jobs_find(d, m->job);
	_cleanup_fd_ int client = -1;
	int ends[2];

	if (jobid_home(m->job) != d->config.self || m->caller->n_rlimits != RLIM_NLIMITS ||
	    m->caller->n_groups > NGROUPS_MAX || !m->has_uid || m->uid == (uid_t)-1 ||
	    find_tunnel(d, key))
		return -EPROTO;
	/* A job that home has given up may still run somewhere. */
	if (!j || job_has_ended(j) || j->copy.node != key->peer || !has_room(d, m->uid) ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0) {
		send_reset(d, key);
		return 0;
	}
	client = ends[1];
	if (tunnel_new(d, key, m->uid, ends[0]))
		PUBLISH(d, client_away, d, m, &client);
	else
		send_reset(d, key);
	return 0;
}

void tunnel_open(const struct job *j, int fd)
{
	const struct tunnel_key key = {++last_number, j->copy.node, true};
	Mosix__TunnelOpen m = MOSIX__TUNNEL_OPEN__INIT;
	struct tcp_port port;

	loopback_tcp_prepare(fd);
	if (loopback_tcp_client(fd, &port, &m.uid) < 0 || !has_room(j->d, m.uid) ||
	    fchown(fd, j->spec->uid, (gid_t)-1) < 0) {
		fd_close(fd);
		return;
	}
	if (!tunnel_new(j->d, &key, m.uid, fd))
		return;
	m.has_job = m.has_gen = m.has_number = m.has_port = m.has_uid = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.number = key.number;
	m.port = (ProtobufCBinaryData){sizeof(port), (uint8_t *)&port};
	(void)node_send(j->d, key.peer, MOSIX__MSG_TYPE__MSG_TUNNEL_OPEN, &m.base);
}

static int connect_to_copy(const struct copy *c, const struct tunnel_key *key,
			   const struct tcp_port *port, uid_t client)
{
	const uint64_t cgroup = copy_cgroup_id(c);
	struct tunnel *t;
	int fd;

	if (!has_room(c->d, client) || !loopback_tcp_is_served(port, cgroup))
		return -ECONNREFUSED;
	fd = loopback_tcp_connect(port, client);
	if (fd < 0)
		return fd;
	loopback_tcp_prepare(fd);
	t = tunnel_new(c->d, key, client, fd);
	if (!t)
		return -ENOMEM;
	t->connects_to = cgroup;
	return 0;
}

int tunnels_on_open(struct mosixd *d, uint32_t from, const Mosix__TunnelOpen *m)
{
	const struct tunnel_key key = {m->number, from, false};
	const struct copy *c = copies_find(d, m->job, m->gen);
	struct tcp_port port;

	if (m->caller)
		return connect_to_daemon(d, &key, m);
	if (jobid_home(m->job) != from || m->port.len != sizeof(port) || !m->has_uid ||
	    m->uid == (uid_t)-1 || find_tunnel(d, &key))
		return -EPROTO;
	memcpy(&port, m->port.data, sizeof(port));
	if (!address_is_loopback(&port.address))
		return -EPROTO;
	if (!c || connect_to_copy(c, &key, &port, m->uid) < 0)
		send_reset(d, &key);
	return 0;
}

/* ------------------------------------------------------------------ the link */

static int add_pending(struct tunnel *t, const ProtobufCBinaryData *data)
{
	uint8_t *more = realloc(t->pending, t->pending_bytes + data->len);

	if (!more)
		return -ENOMEM;
	memcpy(more + t->pending_bytes, data->data, data->len);
	t->pending = more;
	t->pending_bytes += data->len;
	return 0;
}

int tunnels_on_data(struct mosixd *d, uint32_t from, const Mosix__TunnelData *m)
{
	const struct tunnel_key key = {m->number, from, !m->from_home};
	struct tunnel *t = find_tunnel(d, &key);

	if (!t)
		return 0; /* it has crossed our last message */
	if (m->credit > WINDOW_BYTES - t->credit_bytes ||
	    m->data.len > WINDOW_BYTES - t->pending_bytes - t->written_bytes ||
	    ((m->data.len || m->end) && t->output != OUTPUT_OPEN))
		return -EPROTO;
	t->credit_bytes += m->credit;
	if (m->end)
		t->output = OUTPUT_ENDING;
	if (m->reset)
		tunnel_free(t);
	else if (m->data.len && add_pending(t, &m->data) < 0)
		tunnel_reset(t);
	else if (!t->connects_to)
		advance(t);
	return 0;
}

void tunnels_on_link_down(struct node *n)
{
	struct tunnel *t, *next;

	HASH_ITER (hh, n->d->tunnels, t, next)
		if (t->key.peer == n->number)
			tunnel_free(t);
}

void tunnels_mark_links(struct mosixd *d)
{
	for (const struct tunnel *t = d->tunnels; t; t = t->hh.next)
		links_mark(d, t->key.peer);
}

void tunnels_free(struct mosixd *d)
{
	struct tunnel *t, *next;

	HASH_ITER (hh, d->tunnels, t, next)
		tunnel_free(t);
}
