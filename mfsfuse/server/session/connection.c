/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements connection.h. */
#include "mfsfuse/server/session/connection.h"

#include <poll.h>
#include <sys/sendfile.h>
#include <sys/socket.h>

#include "common/fail_point.h"
#include "common/net/stream.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/session/callbacks.h"
#include "mfsfuse/wire/sockets.h"
#include "mfsfuse/wire/start_thread.h"

#define SEND_MS 20000
#define CALLBACK_STACK (256u << 10)

struct conn {
	struct stream *stream;
	unsigned int key;
	atomic_uint refs;
	atomic_bool dead;
	pthread_mutex_t send_lock; /* held while writing to the stream */
	bool is_corked;            /* protected by send_lock */
	/* Frames for the client that are not replies; callback_thread() sends them. */
	struct callback_queue callbacks;
};

struct conn *conn_new(struct stream *st, unsigned int key)
{
	struct conn *c = malloc(sizeof(*c));

	if (!c) {
		stream_free(st);
		return NULL;
	}
	*c = (struct conn){.stream = st, .key = key, .refs = 1};
	pthread_mutex_init(&c->send_lock, NULL);
	callbacks_init(&c->callbacks);
	return c;
}

void conn_get(struct conn *c)
{
	atomic_fetch_add(&c->refs, 1);
}

void conn_put(struct conn *c)
{
	if (atomic_fetch_sub(&c->refs, 1) != 1)
		return;
	stream_free(c->stream);
	pthread_mutex_destroy(&c->send_lock);
	callbacks_done(&c->callbacks);
	free(c);
}

void conn_shut(struct conn *c)
{
	atomic_store(&c->dead, true);
	shutdown(stream_fd(c->stream), SHUT_RDWR);
	callbacks_close(&c->callbacks);
}

bool conn_is_shut(const struct conn *c)
{
	return atomic_load(&c->dead);
}

/* ------------------------------------------------------------------ sending */

static int wait_writable(int fd)
{
	struct pollfd p = {.fd = fd, .events = POLLOUT};
	int n;

	do
		n = poll(&p, 1, SEND_MS);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return -errno;
	return n == 0 ? -ETIMEDOUT : 0;
}

static int send_file(struct conn *c, struct reply *rp)
{
	int fd = stream_fd(c->stream);

	while (rp->len) {
		ssize_t n = sendfile(fd, rp->file->fd, &rp->off, rp->len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == EAGAIN) {
			int r = wait_writable(fd);

			if (r < 0)
				return r;
			continue;
		}
		if (n <= 0) {
			/*
			 * The header is sent, so it is too late for an error or a shorter reply.
			 * The client will reconnect and retry; the retry reads the file into a
			 * buffer.
			 */
			atomic_store(&rp->file->no_sendfile, true);
			return -EIO;
		}
		rp->len -= (size_t)n;
	}
	return 0;
}

/* The buffer has room for the header in front of the body, so that one write sends both. */
static int send_reply(struct conn *c, struct reply *rp)
{
	uint8_t *start = rp->out.data - MFS_HDR_SIZE;
	int r;

	rp->h.len = (uint32_t)(rp->file ? rp->len : rp->out.len);
	mfs_hdr_pack(&rp->h, start);
	if (!rp->file)
		return stream_write_full(c->stream, start, MFS_HDR_SIZE + rp->out.len, SEND_MS);
	do
		r = (int)send(stream_fd(c->stream), start, MFS_HDR_SIZE, MSG_MORE | MSG_NOSIGNAL);
	while (r < 0 && errno == EINTR);
	if (r < 0 && errno != EAGAIN)
		return -errno;
	r = r < 0 ? 0 : r;
	r = stream_write_full(c->stream, start + r, MFS_HDR_SIZE - (size_t)r, SEND_MS);
	return r < 0 ? r : send_file(c, rp);
}

void conn_send(struct conn *c, struct reply *rp)
{
	LOCK_SCOPE(&c->send_lock);
	socket_cork(stream_fd(c->stream), &c->is_corked, c->is_corked || rp->has_sequel);
	if (atomic_load(&c->dead) || send_reply(c, rp) < 0)
		conn_shut(c);
	socket_cork(stream_fd(c->stream), &c->is_corked, rp->has_sequel);
}

static void send_callbacks(struct conn *c)
{
	struct callback *next;

	LOCK_SCOPE(&c->send_lock);
	for (struct callback *cb = callbacks_take(&c->callbacks); cb; cb = next) {
		if (atomic_load(&c->dead) ||
		    stream_write_full(c->stream, cb->frame, cb->len, SEND_MS) < 0)
			conn_shut(c);
		socket_cork(stream_fd(c->stream), &c->is_corked, false);
		next = cb->next;
		free(cb);
	}
}

void conn_reply(const struct request *rq, struct reply *rp)
{
	struct session *s = rq->s;
	struct conn *c;

	pthread_mutex_lock(&s->lock);
	c = rq->conn_number == s->conn_number ? s->conn : NULL;
	if (c)
		conn_get(c);
	pthread_mutex_unlock(&s->lock);
	if (!c)
		return;
	/* Recalls go first: the client must stop using what its own request has changed. */
	send_callbacks(c);
	/* sendfile() cannot serve TLS, which may have replaced a plain connection. */
	if (rp->file && stream_is_tls(c->stream))
		conn_shut(c);
	else
		conn_send(c, rp);
	conn_put(c);
}

/* ------------------------------------------------------------------ callbacks */

/*
 * Sends the queued callbacks. The producers cannot do that: they may hold locks, or lack the
 * server's descriptors.
 */
static void *callback_thread(void *arg)
{
	struct conn *c = arg;

	while (callbacks_wait(&c->callbacks)) {
		FAIL_POINT("mfs/callback");
		send_callbacks(c);
	}
	conn_put(c);
	return NULL;
}

int conn_start_callbacks(struct conn *c)
{
	int r;

	conn_get(c);
	r = thread_start(callback_thread, c, CALLBACK_STACK);
	/* Not the last reference: the calling thread has one. */
	if (r)
		atomic_fetch_sub(&c->refs, 1);
	return r;
}

bool conn_callback(struct session *s, const struct mfs_hdr *h, const char *name)
{
	LOCK_SCOPE(&s->lock);
	return s->conn && callbacks_add(&s->conn->callbacks, h, name);
}

bool conn_has_no_tls(struct session *s)
{
	LOCK_SCOPE(&s->lock);
	return s->conn && !stream_is_tls(s->conn->stream);
}

unsigned int conn_key(struct session *s)
{
	LOCK_SCOPE(&s->lock);
	return s->conn ? s->conn->key : 0;
}
