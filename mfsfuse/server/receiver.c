/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the requests of a connection and runs them; see receiver.h.
 *
 * The connection's idle threads wait in one epoll set, which wakes one of them when data arrives.
 * That thread reads a request, rearms the set and runs the request itself, so a request costs one
 * wake-up. There is always one more thread than there are batches in flight (request_order.h).
 */
#include "mfsfuse/server/receiver.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/stream.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/quiesce.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/inotify/file_events.h"
#include "mfsfuse/server/locks/owners.h"
#include "mfsfuse/server/ops/table.h"
#include "mfsfuse/server/reply_buffers.h"
#include "mfsfuse/server/session/connection.h"
#include "mfsfuse/server/session/request_order.h"
#include "mfsfuse/wire/start_thread.h"

#define THREADS_MAX 4608 /* the shares of nine users (request_put_aside()) */
#define THREADS_SPARE 2  /* further idle threads exit after SILENCE_MS */
#define THREAD_STACK (256u << 10)
#define HANDSHAKE_MS 10000
#define HANDSHAKES_MAX 64u /* connections in their handshake */
#define SILENCE_MS 12000   /* clients ping every second or two */
#define BATCH_MAX 32

struct receiver {
	struct conn *conn;     /* a counted reference */
	struct stream *stream; /* belongs to `conn` */
	struct session *s;     /* a counted reference; set by the reader of HELLO */
	uint64_t number;       /* in that session; set with it */
	bool is_remote;        /* the connection has a key */
	bool handshake_done;   /* set before there is a second thread */
	atomic_uint threads;   /* the last one frees the receiver */
	atomic_uint idle;
	int epoll;        /* disarmed while a thread reads */
	int always_ready; /* an eventfd in that set, armed for data that TLS has buffered */
	_Atomic int64_t last_request_ms; /* 0 while a thread reads */
	struct request *read_ahead;      /* for the next reader: it did not fit into a batch */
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

static void count_thread_out(struct receiver *rx)
{
	if (atomic_fetch_sub(&rx->threads, 1) != 1)
		return;
	request_free(rx->read_ahead);
	fd_close(rx->epoll);
	fd_close(rx->always_ready);
	conn_put(rx->conn);
	if (rx->s)
		session_put(rx->s);
	free(rx);
}

/* ------------------------------------------------------------------ receiving */

static int read_request(struct receiver *rx, struct request **ret)
{
	uint8_t buf[MFS_HDR_SIZE];
	struct request *rq;
	int r;

	r = stream_read_full(rx->stream, buf, sizeof(buf), SILENCE_MS);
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
		r = rq->body ? stream_read_full(rx->stream, rq->body, rq->h.len, SILENCE_MS)
			     : -ENOMEM;
	}
	if (r < 0) {
		request_free(rq);
		return r;
	}
	rq->s = rx->s;
	rq->conn_number = rx->number;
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

static int serve_hello(struct receiver *rx, struct request *rq, struct reply *rp)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	struct mfs_hello h, mine = {.epoch = server.epoch,
				    .era = server.era,
				    .node = server.node,
				    .delegates = deleg_is_available()};
	struct conn *previous;
	bool resumed;
	int r = mfs_get_hello(&in, &h);

	if (r == -EPROTONOSUPPORT) {
		rp->h.err = EPROTONOSUPPORT;
		mfs_put_hello(&rp->out, &mine);
		conn_send(rx->conn, rp);
	}
	if (r < 0 || h.home > UINT32_MAX)
		return -EPROTO;
	/* Other nodes come through mosixd, after the exports. Their jobs on this node do not. */
	if (h.home && h.home != h.node && !exports_await())
		return -EAGAIN;
	r = session_get(h.session, &rx->s, &resumed);
	if (r < 0)
		return r;
	rx->number = session_number_conn(rx->s);
	rx->s->node = h.node;
	rx->s->home = (uint32_t)h.home;
	rx->s->journal = h.journal;
	mine.resumed = resumed;
	mine.must_retake = lock_owners_has_lost(rx->s);
	memcpy(mine.session, h.session, sizeof(mine.session));
	mfs_put_hello(&rp->out, &mine);
	conn_send(rx->conn, rp);
	FAIL_POINT("mfs/greeted");
	if (!session_attach(rx->s, rx->conn, rx->number, &previous))
		return -ECONNRESET;
	deleg_pause(rx->s);
	if (previous) {
		conn_shut(previous);
		conn_put(previous);
	}
	/* lock_owners_lose() could not shut this connection until now. */
	if (!mine.must_retake && lock_owners_has_lost(rx->s))
		return -EAGAIN;
	/* Connections that had a session when the shutdown began are already shut down. */
	return rx->is_remote && atomic_load(&server.shutting_down) ? -ESHUTDOWN : 0;
}

/* ------------------------------------------------------------------ requests */

static int serve_request(struct receiver *rx, struct request *rq, bool has_sequel)
{
	_cleanup_(reply_buffer_putp) uint8_t *buf = reply_buffer_take();
	struct reply rp;
	int r;

	if (!buf)
		return -ENOMEM;
	reply_init(&rp, rq, buf);
	rp.has_sequel = has_sequel;
	if (!rx->s)
		return rq->h.op == MFS_OP_HELLO ? serve_hello(rx, rq, &rp) : -EPROTO;
	if (!op_has_reply(rq->h.op)) {
		request_run(rq, &rp);
		return 0;
	}
	r = request_begin(rx->s, rq, &rp);
	if (r < 0)
		return r;
	if (r > 0) {
		events_note_worker(rx->s);
		r = request_run(rq, &rp);
		if (r < 0) {
			rp.out.len = 0;
			rp.h.err = (uint32_t)-r;
		}
		/* For tests: the request has run, but its reply is lost. */
		if (r == 0 && op_must_run_once(rq->h.op) && FAIL_POINT("mfs/done") < 0)
			conn_shut(rx->conn);
		request_end(rx->s, rq, &rp, op_must_run_once(rq->h.op));
	}
	/* request_begin() clears the flags if another thread will send the reply. */
	if (rp.h.flags)
		conn_reply(rq, &rp);
	if (rp.file)
		served_file_put(rx->s, rp.file);
	return 0;
}

/* ------------------------------------------------------------------ threads */

static void *receiver_thread(void *arg);

static int add_thread(struct receiver *rx)
{
	int r = -EAGAIN;

	if (atomic_fetch_add(&rx->threads, 1) < THREADS_MAX)
		r = thread_start(receiver_thread, rx, THREAD_STACK);
	if (r)
		count_thread_out(rx);
	return r;
}

/* Lets the next thread read. */
static int arm(struct receiver *rx, int how)
{
	struct epoll_event e = {.events = EPOLLIN | EPOLLONESHOT};
	const int fd = rx->read_ahead || stream_pending(rx->stream) ? rx->always_ready
								    : stream_fd(rx->stream);

	atomic_store(&rx->last_request_ms, clock_ms());
	return epoll_ctl(rx->epoll, how, fd, &e) < 0 ? -errno : 0;
}

static int make_epoll(struct receiver *rx)
{
	rx->epoll = epoll_create1(EPOLL_CLOEXEC);
	rx->always_ready = eventfd(1, EFD_CLOEXEC);
	if (rx->epoll < 0 || rx->always_ready < 0 ||
	    epoll_ctl(rx->epoll, EPOLL_CTL_ADD, rx->always_ready, &(struct epoll_event){0}) < 0)
		return -errno;
	return arm(rx, EPOLL_CTL_ADD);
}

/*
 * Waits for this thread's turn to read. Returns 1 when it has come, 0 if the thread is no longer
 * needed, or -ETIMEDOUT if the client is silent.
 */
static int wait_turn(struct receiver *rx)
{
	struct epoll_event e;
	int64_t heard;

	for (;;) {
		unsigned int others;
		int n;

		atomic_fetch_add(&rx->idle, 1);
		n = epoll_wait(rx->epoll, &e, 1, SILENCE_MS);
		others = atomic_fetch_sub(&rx->idle, 1) - 1;
		if (n > 0) {
			/*
			 * The kernel orders this thread after the last reader's arm(). Reading
			 * what that stored shows the order to ThreadSanitizer, too.
			 */
			(void)atomic_exchange(&rx->last_request_ms, 0);
			if (!others && !conn_is_shut(rx->conn))
				add_thread(rx);
			return 1;
		}
		heard = atomic_load(&rx->last_request_ms);
		if (n == 0 && heard && clock_ms() - heard >= SILENCE_MS)
			return -ETIMEDOUT;
		if (n == 0 && others >= THREADS_SPARE)
			return 0;
	}
}

/* HELLO must complete before another thread reads. */
static int take_hello(struct receiver *rx)
{
	struct request *rq = NULL;
	int r = read_request(rx, &rq);

	if (r < 0)
		return r;
	quiesce_enter(rq->h.op);
	r = serve_request(rx, rq, false);
	quiesce_leave();
	request_free(rq);
	return r;
}

/* Also after an error, the caller must end the *@count requests in @batch. */
static int read_batch(struct receiver *rx, struct request *batch[BATCH_MAX], size_t *count)
{
	struct request *last = NULL;

	do {
		const int r = rx->read_ahead ? 0 : read_request(rx, &rx->read_ahead);

		if (r < 0 || (last && !order_joins_batch(last, rx->read_ahead)))
			return r;
		last = batch[(*count)++] = steal_ptr(rx->read_ahead);
		order_enter(last);
	} while (*count < BATCH_MAX && order_may_extend_batch(last) && stream_pending(rx->stream));
	return 0;
}

static int serve_in_turn(struct receiver *rx, struct request *rq, bool has_sequel)
{
	int r;

	order_wait(rq);
	if (op_must_run_once(rq->h.op))
		FAIL_POINT("mfs/received");
	quiesce_enter(rq->h.op);
	r = serve_request(rx, rq, has_sequel);
	quiesce_leave();
	return r;
}

/* Such a request may be from an earlier or a later connection, whose errors are not ours. */
static int serve_aside(struct receiver *rx, uint32_t uid)
{
	struct request *rq;
	int r = 0;

	while ((rq = request_take_aside(rx->s, uid))) {
		const int served = serve_in_turn(rx, rq, false);

		if (served < 0 && rq->conn_number == rx->number)
			r = served;
		request_free(rq);
	}
	return r;
}

static bool try_put_aside(struct request *rq)
{
	if (rq->h.flags & MFS_FLAG_BEHIND || !op_can_be_put_aside(rq->h.op))
		return false;
	order_wait(rq);
	return request_put_aside(rq);
}

static int take_requests(struct receiver *rx)
{
	struct request *batch[BATCH_MAX];
	uint32_t uids[BATCH_MAX];
	size_t count = 0;
	int r;

	if (conn_is_shut(rx->conn))
		r = -ECONNRESET;
	else if (!rx->s)
		r = take_hello(rx);
	else
		r = read_batch(rx, batch, &count);
	if (r < 0)
		conn_shut(rx->conn);
	/* Rearm even after an error: each thread wakes the next one, so that all of them exit. */
	(void)arm(rx, EPOLL_CTL_MOD);
	if (r == 0 && count == 1 && try_put_aside(batch[0]))
		return 0;
	for (size_t i = 0; i < count; i++) {
		if (r == 0)
			r = serve_in_turn(rx, batch[i], i + 1 < count);
		uids[i] = batch[i]->h.uid;
		order_leave(batch[i]);
		request_free(batch[i]);
	}
	for (size_t i = 0; i < count; i++)
		if (serve_aside(rx, uids[i]) < 0)
			r = -ECONNRESET;
	return r;
}

/*
 * Serves one batch. Returns false if the thread is no longer needed or the connection has ended.
 */
static bool serve_next(struct receiver *rx)
{
	int r = wait_turn(rx);

	if (r == 0)
		return false;
	if (r > 0)
		r = take_requests(rx);
	if (r < 0) {
		conn_shut(rx->conn);
		/* Detach now: other threads may stay blocked on file locks for long. */
		if (rx->s)
			session_detach(rx->s, rx->conn);
	}
	return r == 0;
}

static int receiver_thread_init(struct receiver *rx)
{
	int r = credentials_thread_init();

	if (r == 0 && !rx->handshake_done) {
		if (atomic_fetch_add(&handshakes, 1) < HANDSHAKES_MAX)
			r = stream_handshake_full(rx->stream, HANDSHAKE_MS);
		else
			r = -EBUSY;
		atomic_fetch_sub(&handshakes, 1);
		rx->handshake_done = r == 0;
		if (r == 0)
			r = make_epoll(rx);
		if (r == 0)
			r = conn_start_callbacks(rx->conn);
	}
	return r;
}

static void *receiver_thread(void *arg)
{
	struct receiver *rx = arg;

	if (receiver_thread_init(rx) == 0) {
		while (serve_next(rx))
			;
	} else {
		conn_shut(rx->conn);
	}
	count_thread_out(rx);
	return NULL;
}

int receiver_start(struct stream *st, unsigned int key)
{
	struct conn *conn = conn_new(st, key);
	struct receiver *rx = conn ? malloc(sizeof(*rx)) : NULL;

	if (!rx) {
		if (conn)
			conn_put(conn);
		return -ENOMEM;
	}
	*rx = (struct receiver){
		.conn = conn, .stream = st, .is_remote = key, .epoll = -1, .always_ready = -1};
	return add_thread(rx);
}
