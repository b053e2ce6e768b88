/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The peer's thread: connects on demand, hands replies and callbacks to their modules, and detects
 * a dead connection.
 */
#include "mfsfuse/client/session/thread.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/net/stream.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/watchdog_sleep.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/dispatch/delegating.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/unsynced.h"
#include "mfsfuse/client/inotify/subscriptions.h"
#include "mfsfuse/client/session/denial_checks.h"
#include "mfsfuse/client/session/questions.h"
#include "mfsfuse/client/session/recalls.h"
#include "mfsfuse/client/session/reopen_files.h"
#include "mfsfuse/client/transport/connect.h"
#include "mfsfuse/client/transport/inbox.h"
#include "mfsfuse/client/transport/outbox.h"

#define PING_MS 1500u
#define RETRY_MS 500u
/* Delegations survive silence for half the time that the server waits for us (RECALL_MS). */
#define DELEG_SILENCE_MS 1000u
#define DELEG_PING_MS 300u
/* After this long without a connection, the server has certainly ended our session. */
#define SESSION_EXPIRED_MS 120000u
#define IDLE_MS 60000u

static atomic_bool connections_are_held;

/* ------------------------------------------------------------------ receiving */

static void deliver_reply(struct peer *p, struct receiver *rx)
{
	struct call *c;

	pthread_mutex_lock(&p->lock);
	c = call_find(p, rx->h.xid);
	if (c && (c->frame.is_queued || c->busy || c->parked || c->awaits_turn ||
		  p->write_back.lingering == &c->frame))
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
	inbox_confirm(p, rx->answered, rx->h.xid);
}

static int receive_all(struct peer *p, struct receiver *rx)
{
	int r;

	while ((r = inbox_receive(p, rx)) > 0) {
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

static int check_liveness(struct peer *p, struct receiver *rx)
{
	const uint64_t now = (uint64_t)clock_ms(),
		       silence = p->deleg_supported ? DELEG_PING_MS : PING_MS;

	if (now - rx->received_ms > PEER_SILENCE_MS / 2 && inbox_check_sending(p, rx))
		rx->received_ms = now;
	if (now - rx->received_ms > PEER_SILENCE_MS)
		return -ETIMEDOUT;
	if (p->term.is_on && now - rx->received_ms > DELEG_SILENCE_MS)
		deleg_lost(p);
	else if (now - rx->received_ms < DELEG_PING_MS)
		deleg_ask(p);
	if (now - rx->received_ms > silence && now - rx->pinged_ms > silence) {
		rx->pinged_ms = now;
		peer_notify(p, &(struct mfs_hdr){.op = MFS_OP_PING});
	}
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
		cached_files_expire(p);
		if (r == 0)
			r = check_liveness(p, &rx);
		if (r == 0)
			r = inbox_wait(p, (p->deleg_supported ? DELEG_PING_MS : PING_MS) / 2);
	} while (r == 0 && !is_idle(p, &rx));
	return r;
}

/* ------------------------------------------------------------------ up and down */

static void mark_resent(struct call *c)
{
	c->h.flags |= MFS_FLAG_RESENT | MFS_FLAG_SAME_SESSION;
	if (c->frame.first_session != c->peer->session_count)
		c->h.flags &= (uint16_t)~MFS_FLAG_SAME_SESSION;
	mfs_hdr_pack(&c->h, c->frame.bytes);
}

/* Installs the new connection and resends the calls that were in flight when the last one broke. */
static void connection_up(struct peer *p, struct stream *s)
{
	struct call *c, *next;

	pthread_mutex_lock(&p->lock);
	assert(!p->stream && !p->queue && !p->term.is_on);
	p->stream = s;
	p->broken = false;
	p->connect_failed = false;
	HASH_ITER (hh, p->calls, c, next) {
		if (c->busy || c->parked || c->awaits_turn)
			continue;
		c->frame.sent = 0;
		if (c->frame.was_sent)
			mark_resent(c);
		peer_send(p, &c->frame);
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
	outbox_clear(p);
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
	if (!p->connect_failed || (uint64_t)clock_ms() - p->last_connect_ms > PEER_RESTART_MS)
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

/* Connects, and restores at the server what it has lost. Returns 0 or a negative errno. */
static int open_session(struct peer *p, struct stream **ret, bool *ret_delegates)
{
	_cleanup_(stream_freep) struct stream *s = NULL;
	struct server_news news;
	int r = peer_connect(p, &s, &news);

	if (r < 0)
		return r;
	if (news.has_restarted)
		inodes_forget_recalls(p);
	if (news.has_lost_power)
		unsynced_lost(p);
	r = reopen_files(p, s);
	if (r < 0)
		return r;
	p->needs_reopen = p->has_lost_locks = false;
	*ret = steal_ptr(s);
	*ret_delegates = news.delegates;
	return 0;
}

void *peer_thread(void *arg)
{
	struct peer *p = arg;
	_cleanup_free_ uint8_t *body = NULL;
	struct answered_calls answered = {.count = 0};
	int r;

	for (;;) {
		struct stream *s;
		bool delegates = false;

		wait_wanted(p);
		while (connections_are_held)
			usleep(1000);
		if (!body)
			body = malloc(MFS_BODY_MAX);
		r = body ? open_session(p, &s, &delegates) : -ENOMEM;
		if (r < 0) {
			note_failure(p, r);
			continue;
		}
		connection_up(p, s);
		deleg_connected(p, delegates);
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
