/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The peer's thread in mosix-mfs: connects on demand, flushes the send queue, dispatches replies
 * and callbacks, and detects a dead connection.
 */
#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/sockios.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/tls_record.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/client.h"
#include "mfsfuse/client/dispatch/records.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/inotify/subscriptions.h"
#include "mfsfuse/client/session/questions.h"
#include "mfsfuse/client/transport/connect.h"
#include "mfsfuse/wire/sockets.h"
#include "mfsfuse/wire/start_thread.h"

#define PING_MS 1500u
#define RETRY_MS 500u
/* Delegations survive silence for half the time that the server waits for us (RECALL_MS). */
#define DELEG_SILENCE_MS 1000u
#define DELEG_PING_MS 300u
/*
 * For a node that has long been dead, a failed attempt to connect counts for calls that start
 * within this time.
 */
#define RECENT_ATTEMPT_MS 1000u
/* The time that a node needs to restart its mosixd. */
#define RESTART_MS 3000u
/* After this long without a connection, the server has certainly ended our session. */
#define SESSION_EXPIRED_MS 120000u
#define IDLE_MS 60000u
/* With so many records under way, further ones leave in batches, or when a reply comes. */
#define GATHER_FROM_RECORDS 4
#define GATHERED_MAX 12
#define CONFIRMED_AT_ONCE 256u

/* The calls whose replies the server still keeps (MFS_FEATURE_CONFIRMS), oldest first. */
struct answered_calls {
	uint64_t xids[2 * CONFIRMED_AT_ONCE];
	unsigned int count;
};

/* The state of a connection's receiving side. */
struct receiver {
	uint8_t head[MFS_HDR_SIZE];
	uint8_t *body;
	struct answered_calls *answered; /* they outlast the connection */
	struct mfs_hdr h;
	size_t have;                     /* bytes received of header and body together */
	uint64_t received_ms, pinged_ms; /* when bytes last arrived; when we last sent PING */
	uint64_t used_ms;                /* when a call, file or watch last needed the connection */
	int unsent;                      /* bytes in TCP's send queue at the last check */
};

static atomic_bool connections_are_held;

/* ------------------------------------------------------------------ sending */

void peer_kick(struct peer *p)
{
	/* If the eventfd is full, the thread will wake up anyway. */
	(void)eventfd_write(p->wake_fd, 1);
}

static void mark_sent(struct call *c)
{
	if (!c->sent_once)
		c->first_session = c->peer->session_count;
	c->sent_once = true;
	if (c->no_reply)
		call_free(c);
}

/* Writes as much of the call as the socket takes. Returns true if all of it is sent. */
static bool write_call(struct peer *p, struct call *c)
{
	while (c->sent < c->len) {
		ssize_t n = stream_write(p->stream, c->msg + c->sent, c->len - c->sent);

		if (n < 0) {
			if (n != -EAGAIN)
				p->broken = true;
			return false;
		}
		c->sent += (size_t)n;
	}
	return true;
}

static void *peer_thread(void *arg);

/* The first call starts the thread, because most nodes of a large cluster are never used. */
static int start_thread(struct peer *p)
{
	int r;

	p->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (p->wake_fd < 0)
		return -errno;
	r = thread_start(peer_thread, p, 0);
	if (r < 0)
		p->wake_fd = fd_close(p->wake_fd);
	return r;
}

void peer_want(struct peer *p)
{
	int r = p->wake_fd < 0 ? start_thread(p) : 0;

	if (r < 0)
		log_err("cannot connect to node %u: %s", p->number, strerror(-r));
	p->wanted = true;
	pthread_cond_signal(&p->cond);
	watchdog_kick();
}

static void send_gathered(struct peer *p)
{
	p->gathered = 0;
	socket_cork(stream_fd(p->stream), &p->is_corked, false);
}

/*
 * Like write_call(). A packet costs both nodes more than a small record does. The server would
 * begin to read a larger one, and then wait for its corked end.
 */
static bool write_or_gather(struct peer *p, struct call *c)
{
	const bool gathers = c->may_linger && c->len <= TLS_CONTENT_MAX &&
			     (p->is_corked || p->records >= GATHER_FROM_RECORDS);
	bool is_written;

	if (gathers)
		socket_cork(stream_fd(p->stream), &p->is_corked, true);
	is_written = write_call(p, c);
	if (!gathers || ++p->gathered == GATHERED_MAX)
		send_gathered(p);
	return is_written;
}

void peer_send(struct peer *p, struct call *c)
{
	if (!p->stream) {
		peer_want(p);
		if (c->no_reply)
			call_free(c);
		return;
	}
	if (!p->queue && write_or_gather(p, c)) {
		mark_sent(c);
		return;
	}
	c->queued = true;
	DL_APPEND(p->queue, c);
	peer_kick(p);
}

static void flush_queue(struct peer *p)
{
	while (p->queue && !p->broken) {
		struct call *c = p->queue;

		if (!write_call(p, c))
			return;
		DL_DELETE(p->queue, c);
		c->queued = false;
		mark_sent(c);
	}
}

/* Sends a call for which nobody expects a reply. Needs the peer's lock. */
static void send_notice(struct peer *p, struct call *c)
{
	c->no_reply = true;
	c->h.len = (uint32_t)c->out.len;
	c->len = MFS_HDR_SIZE + c->out.len;
	mfs_hdr_pack(&c->h, c->msg);
	peer_send(p, c);
}

/* ------------------------------------------------------------------ receiving */

/*
 * Confirms only the older half. Another thread may still be answering the kernel for a recent call,
 * which the kernel would resend if we died now.
 */
static void confirm_reply(struct peer *p, struct answered_calls *a, uint64_t xid)
{
	const size_t half = sizeof(a->xids) / 2;
	struct call *c;

	if (!(p->features & MFS_FEATURE_CONFIRMS))
		return;
	a->xids[a->count++] = xid;
	if (a->count < ARRAY_SIZE(a->xids))
		return;
	c = call_new_internal(p, MFS_OP_PING, &(struct mfs_fh){0}, half);
	for (unsigned int i = 0; c && i < CONFIRMED_AT_ONCE; i++)
		pack_u64(&c->out, a->xids[i]);
	memcpy(a->xids, a->xids + CONFIRMED_AT_ONCE, half);
	a->count = CONFIRMED_AT_ONCE;
	LOCK_SCOPE(&p->lock);
	if (c)
		send_notice(p, c);
}

static void deliver_reply(struct peer *p, struct receiver *rx)
{
	struct call *c;

	pthread_mutex_lock(&p->lock);
	c = call_find(p, rx->h.xid);
	if (c && (c->queued || c->busy || c->parked || c->awaits_turn))
		c = NULL; /* not sent yet, so this is not its reply */
	/* A lock call stays in the table, so that others wait until any undo is sent. */
	if (c && c->changes_locks)
		c->busy = true;
	else if (c)
		call_remove(c);
	pthread_mutex_unlock(&p->lock);
	/* Ignore a reply to a call that was given up, or that was sent and answered twice. */
	if (!c)
		return;
	call_finish(c, (int)rx->h.err, &rx->h, rx->body, rx->h.len);
	confirm_reply(p, rx->answered, rx->h.xid);
}

/* Returns 1 if a whole frame has arrived, 0 if not yet, or a negative errno. */
static int receive_frame(struct peer *p, struct receiver *rx)
{
	for (;;) {
		size_t want = MFS_HDR_SIZE - rx->have;
		uint8_t *to = rx->head + rx->have;
		ssize_t n;

		if (rx->have >= MFS_HDR_SIZE) {
			want = MFS_HDR_SIZE + rx->h.len - rx->have;
			to = rx->body + (rx->have - MFS_HDR_SIZE);
		}
		if (want == 0)
			return 1;
		n = stream_read(p->stream, to, want);
		if (n == -EAGAIN)
			return 0;
		if (n <= 0)
			return n < 0 ? (int)n : -ECONNRESET;
		rx->received_ms = (uint64_t)clock_ms();
		rx->have += (size_t)n;
		if (rx->have != MFS_HDR_SIZE)
			continue;
		if (mfs_hdr_unpack(rx->head, &rx->h) < 0 ||
		    (!(rx->h.flags & MFS_FLAG_REPLY) && rx->h.op != MFS_OP_RECALL &&
		     rx->h.op != MFS_OP_EVENT && rx->h.op != MFS_OP_ASK))
			return -EPROTO;
	}
}

static int receive_all(struct peer *p, struct receiver *rx)
{
	int r;

	while ((r = receive_frame(p, rx)) > 0) {
		rx->have = 0;
		if (rx->h.flags & MFS_FLAG_REPLY)
			deliver_reply(p, rx);
		else if (rx->h.op == MFS_OP_EVENT)
			r = subscriptions_take_event(p, &rx->h, rx->body);
		else if (rx->h.op == MFS_OP_ASK)
			questions_take(p, &rx->h);
		else
			r = deleg_recall(p, &rx->h, rx->body);
		if (r < 0)
			break;
	}
	return r;
}

void peer_notify_locked(struct peer *p, const struct mfs_hdr *h)
{
	struct call *c = call_new_internal(p, h->op, &h->node, 0);

	if (!c)
		return;
	c->h.a = h->a;
	c->h.b = h->b;
	send_notice(p, c);
}

void peer_notify(struct peer *p, const struct mfs_hdr *h)
{
	LOCK_SCOPE(&p->lock);
	peer_notify_locked(p, h);
}

/*
 * Returns true if TCP's send queue is shrinking. On a slow link a ping may wait behind much unsent
 * data.
 */
static bool is_sending(struct peer *p, struct receiver *rx)
{
	int unsent = 0, before = rx->unsent;

	if (ioctl(stream_fd(p->stream), SIOCOUTQ, &unsent) < 0)
		return false;
	rx->unsent = unsent;
	return unsent < before;
}

static int check_liveness(struct peer *p, struct receiver *rx)
{
	const uint64_t now = (uint64_t)clock_ms(),
		       silence = p->deleg_supported ? DELEG_PING_MS : PING_MS;

	if (now - rx->received_ms > PEER_SILENCE_MS / 2 && is_sending(p, rx))
		rx->received_ms = now;
	if (now - rx->received_ms > PEER_SILENCE_MS)
		return -ETIMEDOUT;
	if (p->deleg_on && now - rx->received_ms > DELEG_SILENCE_MS)
		deleg_lost(p);
	else if (now - rx->received_ms < DELEG_PING_MS)
		deleg_ask(p);
	if (now - rx->received_ms > silence && now - rx->pinged_ms > silence) {
		rx->pinged_ms = now;
		peer_notify(p, &(struct mfs_hdr){.op = MFS_OP_PING});
	}
	return 0;
}

static int wait_event(struct peer *p)
{
	struct pollfd fds[2] = {
		{.fd = stream_fd(p->stream), .events = POLLIN},
		{.fd = p->wake_fd, .events = POLLIN},
	};
	uint64_t drop;
	bool broken;

	pthread_mutex_lock(&p->lock);
	flush_queue(p);
	send_gathered(p);
	broken = p->broken;
	if (p->queue)
		fds[0].events |= POLLOUT;
	pthread_mutex_unlock(&p->lock);
	if (broken)
		return -ECONNRESET;
	if (poll(fds, 2, (int)(p->deleg_supported ? DELEG_PING_MS : PING_MS) / 2) < 0 &&
	    errno != EINTR)
		return -errno;
	if (fds[1].revents & POLLIN)
		(void)eventfd_read(p->wake_fd, &drop);
	return 0;
}

static bool has_calls(const struct peer *p)
{
	const struct call *c = p->calls;

	while (c && (c->h.op == MFS_OP_PING || c->h.op == MFS_OP_DELEGATE))
		c = c->hh.next;
	return c;
}

/*
 * Returns true for a view that has long been unused. Each node may have a view for each home, so
 * idle views are disconnected. Programs use the sealed view without our knowledge.
 */
static bool is_idle(struct peer *p, struct receiver *rx)
{
	const uint64_t now = (uint64_t)clock_ms();

	if (!p->view || peer_is_sealed(p))
		return false;
	pthread_mutex_lock(&p->lock);
	if (p->files || has_calls(p) || atomic_load(&p->inotify_watches))
		rx->used_ms = now;
	pthread_mutex_unlock(&p->lock);
	return now - rx->used_ms > TEST_NUMBER("mfs/idle-ms", IDLE_MS);
}

static int serve_connection(struct peer *p, uint8_t *body, struct answered_calls *answered)
{
	struct receiver rx = {.body = body,
			      .answered = answered,
			      .received_ms = (uint64_t)clock_ms(),
			      .used_ms = (uint64_t)clock_ms()};
	int r;

	do {
		r = receive_all(p, &rx);
		mirrors_expire(p);
		if (r == 0)
			r = check_liveness(p, &rx);
		if (r == 0)
			r = wait_event(p);
	} while (r == 0 && !is_idle(p, &rx));
	return r;
}

/* ------------------------------------------------------------------ up and down */

static void mark_resent(struct call *c)
{
	c->h.flags |= MFS_FLAG_RESENT | MFS_FLAG_SAME_SESSION;
	if (c->first_session != c->peer->session_count)
		c->h.flags &= (uint16_t)~MFS_FLAG_SAME_SESSION;
	record_prepare_resend(c);
	mfs_hdr_pack(&c->h, c->msg);
}

/* Installs the new connection and resends the calls that were in flight when the last one broke. */
static void connection_up(struct peer *p, struct stream *s)
{
	struct call *c, *next;

	pthread_mutex_lock(&p->lock);
	assert(!p->stream && !p->queue && !p->deleg_on);
	p->stream = s;
	p->broken = p->is_corked = false;
	p->connect_failed = false;
	HASH_ITER (hh, p->calls, c, next) {
		if (c->busy || c->parked || c->awaits_turn)
			continue;
		c->sent = 0;
		if (c->sent_once)
			mark_resent(c);
		peer_send(p, c);
	}
	pthread_mutex_unlock(&p->lock);
	watchdog_kick();
}

/*
 * Returns true if we should keep trying to connect. Abandoned calls count only for a while: after a
 * minute without a connection the server ends the session, and with it their files and locks.
 */
static bool is_wanted(const struct peer *p)
{
	const bool session_expired = (uint64_t)clock_ms() - p->down_since > SESSION_EXPIRED_MS;
	const struct call *c = p->calls;

	while (c && session_expired && call_is_abandoned(c))
		c = c->hh.next;
	return c || p->files;
}

static void connection_down(struct peer *p)
{
	struct stream *s;
	struct call *c, *next;

	pthread_mutex_lock(&p->lock);
	s = p->stream;
	p->stream = NULL;
	p->down_since = (uint64_t)clock_ms();
	p->wanted = is_wanted(p);
	DL_FOREACH_SAFE (p->queue, c, next) {
		DL_DELETE(p->queue, c);
		c->queued = false;
		if (c->no_reply)
			call_free(c);
	}
	/* deleg_ask() asks again on the next connection, at the right time. */
	HASH_ITER (hh, p->calls, c, next) {
		if (c->h.op == MFS_OP_DELEGATE && !c->busy) {
			call_remove(c);
			call_free(c);
		}
	}
	pthread_mutex_unlock(&p->lock);
	deleg_lost(p);
	stream_free(s);
	watchdog_kick();
}

uint64_t peer_deadline(const struct peer *p, const struct call *c)
{
	const unsigned int patience = TEST_NUMBER("mfs/patience-ms", client.timeout_ms);

	if (p->stream)
		return 0;
	if (c->start < p->down_since)
		return p->down_since + client.timeout_ms - PEER_SILENCE_MS;
	/*
	 * The node has long been down: give up soon after one failed attempt. Allow RESTART_MS,
	 * because the connection may merely have been unused and the node's mosixd may be
	 * restarting.
	 */
	if (c->start - p->down_since > client.timeout_ms &&
	    p->last_connect_ms + RECENT_ATTEMPT_MS >= c->start)
		return p->connect_failed ? p->connect_failed_since + RESTART_MS
					 : c->start + RESTART_MS;
	return c->start + patience;
}

void peers_hold_connections(bool on)
{
	connections_are_held = on;
}

static void wait_wanted(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	while (!p->wanted)
		pthread_cond_wait(&p->cond, &p->lock);
}

static void note_failure(struct peer *p, int r)
{
	pthread_mutex_lock(&p->lock);
	if (!p->connect_failed || (uint64_t)clock_ms() - p->last_connect_ms > RESTART_MS)
		p->connect_failed_since = (uint64_t)clock_ms();
	p->last_connect_ms = (uint64_t)clock_ms();
	p->wanted = is_wanted(p);
	if (!p->connect_failed)
		log_warn("node %u (%s) cannot be reached: %s", p->number, p->name, strerror(-r));
	p->connect_failed = true;
	pthread_mutex_unlock(&p->lock);
	watchdog_kick();
	usleep(RETRY_MS * 1000);
}

/* Runs the peer's thread; @arg is the peer. */
static void *peer_thread(void *arg)
{
	struct peer *p = arg;
	_cleanup_free_ uint8_t *body = NULL;
	struct answered_calls answered = {.count = 0};
	int r;

	for (;;) {
		struct stream *s;

		wait_wanted(p);
		while (connections_are_held)
			usleep(1000);
		if (!body)
			body = malloc(MFS_BODY_MAX);
		r = body ? peer_connect(p, &s) : -ENOMEM;
		if (r < 0) {
			note_failure(p, r);
			continue;
		}
		connection_up(p, s);
		deleg_connected(p, p->features);
		questions_catch_up(p);
		subscriptions_renew(p);
		denied_recheck(p);
		r = serve_connection(p, body, &answered);
		if (r < 0)
			log_info("connection to node %u lost: %s", p->number, strerror(-r));
		connection_down(p);
	}
	return NULL;
}
