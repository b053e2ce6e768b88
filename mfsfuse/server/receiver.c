/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves a client's connection to mosix-mfsd: handshake, HELLO, reading requests, and sending
 * replies and callbacks.
 *
 * The connection's idle threads wait in one epoll set, which wakes one of them when data arrives.
 * That thread reads a request, rearms the set and runs the request itself, so a request costs one
 * wake-up. There is always one more thread than there are batches in flight (request_order.h).
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/inotify/file_events.h"
#include "mfsfuse/server/reply_buffers.h"
#include "mfsfuse/server/session/callbacks.h"
#include "mfsfuse/server/session/request_order.h"
#include "mfsfuse/server/upgrade/upgrade.h"
#include "mfsfuse/wire/sockets.h"
#include "mfsfuse/wire/start_thread.h"

#define THREADS_MAX 512
#define THREADS_SPARE 2 /* further idle threads exit after SILENCE_MS */
#define THREAD_STACK (256u << 10)
#define HANDSHAKE_MS 10000
#define HANDSHAKES_MAX 64u /* connections in their handshake */
#define SILENCE_MS 12000   /* clients ping every second or two */
#define SEND_MS 20000
#define BATCH_MAX 32

struct conn {
	struct stream *stream;
	struct session *s; /* a counted reference; set by the reader of HELLO */
	uint64_t number;   /* in that session; set with it */
	atomic_uint refs;
	atomic_uint threads, idle;
	atomic_bool dead;
	bool handshake_done; /* the handshake is done; set before there is a second thread */
	unsigned int key;
	int epoll;        /* disarmed while a thread reads */
	int always_ready; /* an eventfd in that set, which is armed for data that TLS has buffered
			   */
	_Atomic int64_t
		last_request_ms;    /* clock_ms() of the last request; 0 while a thread reads */
	struct request *read_ahead; /* for the next reader: it did not fit into a batch */
	pthread_mutex_t send_lock;  /* held while writing to the stream */
	bool is_corked;             /* protected by send_lock */

	/* Frames for the client that are not replies; callback_thread() sends them. */
	struct callback_queue callbacks;
};

static atomic_uint handshakes;

/* ------------------------------------------------------------------ life cycle */

static void request_free(struct request *rq)
{
	if (rq) {
		free(rq->body);
		free(rq);
	}
}

void conn_get(struct conn *c)
{
	atomic_fetch_add(&c->refs, 1);
}

void conn_put(struct conn *c)
{
	if (atomic_fetch_sub(&c->refs, 1) != 1)
		return;
	request_free(c->read_ahead);
	stream_free(c->stream);
	if (c->s)
		session_put(c->s);
	fd_close(c->epoll);
	fd_close(c->always_ready);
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

/* ------------------------------------------------------------------ sending */

static int wait_writable(int fd)
{
	struct pollfd p = {.fd = fd, .events = POLLOUT};
	int n;

	do
		n = poll(&p, 1, SEND_MS);
	while (n < 0 && errno == EINTR);
	return n < 0 ? -errno : n == 0 ? -ETIMEDOUT : 0;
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

static void conn_send(struct conn *c, struct reply *rp)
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

/* Sends a reply, unless its connection has ended; the client then resends the request. */
static void conn_reply(const struct request *rq, struct reply *rp)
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

static int callback_thread_start(struct conn *c)
{
	int r;

	conn_get(c);
	r = thread_start(callback_thread, c, THREAD_STACK);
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

/* ------------------------------------------------------------------ receiving */

static int read_request(struct conn *c, struct request **ret)
{
	uint8_t buf[MFS_HDR_SIZE];
	struct request *rq;
	int r;

	r = stream_read_full(c->stream, buf, sizeof(buf), SILENCE_MS);
	if (r < 0)
		return r;
	rq = calloc(1, sizeof(*rq));
	if (!rq)
		return -ENOMEM;
	r = mfs_hdr_unpack(buf, &rq->h);
	if (r == 0 && rq->h.flags & MFS_FLAG_REPLY)
		r = -EPROTO;
	if (r == 0 && rq->h.len) {
		rq->body = malloc(rq->h.len);
		r = rq->body ? stream_read_full(c->stream, rq->body, rq->h.len, SILENCE_MS)
			     : -ENOMEM;
	}
	if (r < 0) {
		request_free(rq);
		return r;
	}
	rq->s = c->s;
	rq->conn_number = c->number;
	*ret = rq;
	return 0;
}

static void reply_init(struct reply *rp, const struct request *rq, uint8_t *buf)
{
	*rp = (struct reply){
		.h = {.op = rq->h.op, .flags = MFS_FLAG_REPLY, .xid = rq->h.xid},
		.out = packer_on(buf + MFS_HDR_SIZE, MFS_BODY_MAX),
	};
}

/* ------------------------------------------------------------------ HELLO */

static int serve_hello(struct conn *c, struct request *rq, struct reply *rp)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	struct mfs_hello h, mine = {.version_min = MFS_VERSION_MIN};
	bool resumed;
	int r;

	mfs_get_hello(&in, &h);
	if (in.failed || h.home > UINT32_MAX)
		return -EPROTO;
	/* Other nodes come through mosixd, after the exports. Their jobs on this node do not. */
	if (h.home && h.home != h.node && !exports_await())
		return -EAGAIN;
	if (h.version_min > MFS_VERSION_MAX || h.version_max < MFS_VERSION_MIN) {
		rp->h.err = EPROTONOSUPPORT;
	} else {
		r = session_get(h.session, &c->s, &resumed);
		if (r < 0)
			return r;
		c->number = session_number_conn(c->s);
		c->s->node = h.node;
		c->s->home = (uint32_t)h.home;
		c->s->features = h.features;
		mine.resumed = resumed;
		mine.must_retake = lock_owners_has_lost(c->s);
	}
	mine.version_max = h.version_max < MFS_VERSION_MAX ? h.version_max : MFS_VERSION_MAX;
	mine.epoch = server.epoch;
	mine.era = server.era;
	mine.node = server.node;
	mine.features = h.features & (deleg_features() | MFS_FEATURE_PATCH | MFS_FEATURE_EVENTS |
				      MFS_FEATURE_MAPS | MFS_FEATURE_MAPPERS |
				      MFS_FEATURE_CONFIRMS | MFS_FEATURE_QUESTIONS);
	memcpy(mine.session, h.session, sizeof(mine.session));
	mfs_put_hello(&rp->out, &mine);
	conn_send(c, rp);
	if (rp->h.err)
		return -EPROTO;
	FAIL_POINT("mfs/greeted");
	if (!session_attach(c->s, c, c->number))
		return -ECONNRESET;
	/* lock_owners_lose() could not shut this connection until now. */
	if (!mine.must_retake && lock_owners_has_lost(c->s))
		return -EAGAIN;
	/* Connections that had a session when the shutdown began are already shut down. */
	return c->key && atomic_load(&server.shutting_down) ? -ESHUTDOWN : 0;
}

/* ------------------------------------------------------------------ requests */

static int serve_request(struct conn *c, struct request *rq, bool has_sequel)
{
	_cleanup_(reply_buffer_putp) uint8_t *buf = reply_buffer_take();
	struct reply rp;
	int r;

	if (!buf)
		return -ENOMEM;
	reply_init(&rp, rq, buf);
	rp.has_sequel = has_sequel;
	if (!c->s)
		return rq->h.op == MFS_OP_HELLO ? serve_hello(c, rq, &rp) : -EPROTO;
	if (!op_has_reply(rq->h.op)) {
		request_run(rq, &rp);
		return 0;
	}
	r = request_begin(c->s, rq, &rp);
	if (r < 0)
		return r;
	if (r > 0) {
		events_note_worker(c->s);
		r = request_run(rq, &rp);
		if (r < 0) {
			rp.out.len = 0;
			rp.h.err = (uint32_t)-r;
		}
		/* For tests: the request has run, but its reply is lost. */
		if (r == 0 && op_must_run_once(rq->h.op) && FAIL_POINT("mfs/done") < 0)
			conn_shut(c);
		request_end(c->s, rq, &rp);
	}
	/* request_begin() clears the flags if another thread will send the reply. */
	if (rp.h.flags)
		conn_reply(rq, &rp);
	if (rp.file)
		served_file_put(c->s, rp.file);
	return 0;
}

/* ------------------------------------------------------------------ threads */

static void *conn_thread(void *arg);

static int conn_thread_start(struct conn *c)
{
	int r;

	if (atomic_fetch_add(&c->threads, 1) >= THREADS_MAX) {
		atomic_fetch_sub(&c->threads, 1);
		return -EAGAIN;
	}
	conn_get(c);
	r = thread_start(conn_thread, c, THREAD_STACK);
	if (r) {
		atomic_fetch_sub(&c->threads, 1);
		conn_put(c);
	}
	return r;
}

/* Lets the next thread read. */
static int conn_arm(struct conn *c, int how)
{
	struct epoll_event e = {.events = EPOLLIN | EPOLLONESHOT};
	const int fd =
		c->read_ahead || stream_pending(c->stream) ? c->always_ready : stream_fd(c->stream);

	atomic_store(&c->last_request_ms, clock_ms());
	return epoll_ctl(c->epoll, how, fd, &e) < 0 ? -errno : 0;
}

static int conn_make_epoll(struct conn *c)
{
	c->epoll = epoll_create1(EPOLL_CLOEXEC);
	c->always_ready = eventfd(1, EFD_CLOEXEC);
	if (c->epoll < 0 || c->always_ready < 0 ||
	    epoll_ctl(c->epoll, EPOLL_CTL_ADD, c->always_ready, &(struct epoll_event){0}) < 0)
		return -errno;
	return conn_arm(c, EPOLL_CTL_ADD);
}

/*
 * Waits for this thread's turn to read. Returns 1 when it has come, 0 if the thread is no longer
 * needed, or -ETIMEDOUT if the client is silent.
 */
static int wait_turn(struct conn *c)
{
	struct epoll_event e;
	int64_t heard;

	for (;;) {
		unsigned int others;
		int n;

		atomic_fetch_add(&c->idle, 1);
		n = epoll_wait(c->epoll, &e, 1, SILENCE_MS);
		others = atomic_fetch_sub(&c->idle, 1) - 1;
		if (n > 0) {
			/*
			 * The kernel orders this thread after the last reader's conn_arm(). Reading
			 * what that stored shows the order to ThreadSanitizer, too.
			 */
			(void)atomic_exchange(&c->last_request_ms, 0);
			if (!others && !atomic_load(&c->dead))
				conn_thread_start(c);
			return 1;
		}
		heard = atomic_load(&c->last_request_ms);
		if (n == 0 && heard && clock_ms() - heard >= SILENCE_MS)
			return -ETIMEDOUT;
		if (n == 0 && others >= THREADS_SPARE)
			return 0;
	}
}

/* HELLO must complete before another thread reads. */
static int take_hello(struct conn *c)
{
	struct request *rq = NULL;
	int r = read_request(c, &rq);

	if (r < 0)
		return r;
	upgrade_request_begins(rq->h.op);
	r = serve_request(c, rq, false);
	upgrade_request_ends();
	request_free(rq);
	return r;
}

/* Also after an error, the caller must end the *@count requests in @batch. */
static int read_batch(struct conn *c, struct request *batch[BATCH_MAX], size_t *count)
{
	struct request *last = NULL;

	do {
		const int r = c->read_ahead ? 0 : read_request(c, &c->read_ahead);

		if (r < 0 || (last && !order_joins_batch(last, c->read_ahead)))
			return r;
		last = batch[(*count)++] = steal_ptr(c->read_ahead);
		order_enter(last);
	} while (*count < BATCH_MAX && order_may_extend_batch(last) && stream_pending(c->stream));
	return 0;
}

static int serve_in_turn(struct conn *c, struct request *rq, bool has_sequel)
{
	int r;

	order_wait(rq);
	if (op_must_run_once(rq->h.op))
		FAIL_POINT("mfs/received");
	upgrade_request_begins(rq->h.op);
	r = serve_request(c, rq, has_sequel);
	upgrade_request_ends();
	return r;
}

static int take_requests(struct conn *c)
{
	struct request *batch[BATCH_MAX];
	size_t count = 0;
	int r;

	if (atomic_load(&c->dead))
		r = -ECONNRESET;
	else if (!c->s)
		r = take_hello(c);
	else
		r = read_batch(c, batch, &count);
	if (r < 0)
		conn_shut(c);
	/* Rearm even after an error: each thread wakes the next one, so that all of them exit. */
	(void)conn_arm(c, EPOLL_CTL_MOD);
	for (size_t i = 0; i < count; i++) {
		if (r == 0)
			r = serve_in_turn(c, batch[i], i + 1 < count);
		order_leave(batch[i]);
		request_free(batch[i]);
	}
	return r;
}

/*
 * Serves one batch. Returns false if the thread is no longer needed or the connection has ended.
 */
static bool conn_serve_next(struct conn *c)
{
	int r = wait_turn(c);

	if (r == 0)
		return false;
	if (r > 0)
		r = take_requests(c);
	if (r < 0) {
		conn_shut(c);
		/* Detach now: other threads may stay blocked on file locks for long. */
		if (c->s)
			session_detach(c->s, c);
	}
	return r == 0;
}

static int conn_thread_init(struct conn *c)
{
	int r = credentials_thread_init();

	if (r == 0 && !c->handshake_done) {
		if (atomic_fetch_add(&handshakes, 1) < HANDSHAKES_MAX)
			r = stream_handshake_full(c->stream, HANDSHAKE_MS);
		else
			r = -EBUSY;
		atomic_fetch_sub(&handshakes, 1);
		c->handshake_done = r == 0;
		if (r == 0)
			r = conn_make_epoll(c);
		if (r == 0)
			r = callback_thread_start(c);
	}
	return r;
}

static void *conn_thread(void *arg)
{
	struct conn *c = arg;

	if (conn_thread_init(c) == 0) {
		while (conn_serve_next(c))
			;
	} else {
		conn_shut(c);
	}
	atomic_fetch_sub(&c->threads, 1);
	conn_put(c);
	return NULL;
}

int conn_start(struct stream *st, unsigned int key)
{
	struct conn *c = calloc(1, sizeof(*c));
	int r;

	if (!c) {
		stream_free(st);
		return -ENOMEM;
	}
	c->stream = st;
	c->key = key;
	atomic_store(&c->refs, 1);
	c->epoll = c->always_ready = -1;
	pthread_mutex_init(&c->send_lock, NULL);
	callbacks_init(&c->callbacks);
	r = conn_thread_start(c);
	conn_put(c);
	return r;
}
