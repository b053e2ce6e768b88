/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each session's requests in flight, and cancels those that wait; see request.h. */
#include "mfsfuse/server/session/request.h"

#include <signal.h>
#include <unistd.h>
#include <utlist.h>

#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/session/cached_replies.h"

/* These leave room below the thread limit of a connection (receiver.c). */
#define USER_THREADS_MAX 512u
#define USER_WAITING_MAX 400u
#define WAITING_MAX (8 * USER_WAITING_MAX)
#define CANCEL_TRIES 1000

int request_begin(struct session *s, struct request *rq, struct reply *rp)
{
	const bool is_resent = rq->h.flags & MFS_FLAG_RESENT;
	struct request *running = NULL;

	rq->thread = pthread_self();
	LOCK_SCOPE(&s->lock);
	if (rq->conn_number != s->conn_number)
		return -ECONNRESET;
	HASH_FIND(hh, s->in_flight, &rq->h.xid, sizeof(rq->h.xid), running);
	if (running && !is_resent)
		return -EPROTO;
	if (running) {
		running->conn_number = rq->conn_number;
		rp->h.flags = 0;
		return 0;
	}
	if (is_resent && cached_replies_get(s, rq->h.xid, rp))
		return 0;
	rq->may_have_run = is_resent && !(rq->h.flags & MFS_FLAG_SAME_SESSION);
	HASH_ADD(hh, s->in_flight, h.xid, sizeof(rq->h.xid), rq);
	return rq->hh.tbl ? 1 : -ENOMEM;
}

void request_end(struct session *s, struct request *rq, struct reply *rp, bool runs_once)
{
	LOCK_SCOPE(&s->lock);
	HASH_DEL(s->in_flight, rq);
	if (runs_once)
		cached_replies_add(s, &rp->h, rp->out.data, rp->out.len);
}

/* Needs the session's lock. */
static bool has_reached(const struct request *rq, bool only_waiting, unsigned int max)
{
	unsigned int count = 0;

	if (HASH_COUNT(rq->s->in_flight) < max)
		return false;
	for (const struct request *other = rq->s->in_flight; other; other = other->hh.next)
		count += other->h.uid == rq->h.uid && (other->waiting || !only_waiting);
	return count >= max;
}

bool request_put_aside(struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	if (!has_reached(rq, false, USER_THREADS_MAX))
		return false;
	DL_APPEND(rq->s->aside, rq);
	return true;
}

struct request *request_take_aside(struct session *s, uint32_t uid)
{
	struct request *rq;

	LOCK_SCOPE(&s->lock);
	DL_SEARCH_SCALAR(s->aside, rq, h.uid, uid);
	if (rq)
		DL_DELETE(s->aside, rq);
	return rq;
}

int request_become(const struct request *rq)
{
	return credentials_become(rq->h.uid, rq->h.gid);
}

int request_name(const struct request *rq, char ret[MFS_NAME_MAX + 1])
{
	return mfs_parse_name((const char *)rq->body, rq->h.len, ret);
}

/* ------------------------------------------------------------------ waiting for locks */

static void on_wake_signal(int sig)
{
}

void request_signal_init(void)
{
	const struct sigaction sa = {.sa_handler = on_wake_signal};

	sigaction(SIGUSR1, &sa, NULL);
}

void request_cancel(struct request *rq)
{
	rq->cancelled = true;
	if (rq->waiting)
		pthread_kill(rq->thread, SIGUSR1);
}

void requests_wake(struct session *s, const struct mfs_fh *node)
{
	LOCK_SCOPE(&s->lock);
	for (const struct request *rq = s->in_flight; rq; rq = rq->hh.next)
		if (rq->waiting && mfs_fh_equal(&rq->h.node, node))
			pthread_kill(rq->thread, SIGUSR1);
}

int request_wait_begin(struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	if (rq->cancelled)
		return -EINTR;
	if (rq->s->lock_waiters >= WAITING_MAX || has_reached(rq, true, USER_WAITING_MAX))
		return -ENOLCK;
	rq->s->lock_waiters++;
	rq->waiting = true;
	return 0;
}

void request_wait_end(struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	rq->s->lock_waiters--;
	rq->waiting = false;
}

bool request_is_cancelled(struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	return rq->cancelled;
}

/* The signal may arrive just before the thread blocks, so repeat it until the request has ended. */
int op_cancel(struct request *rq, struct reply *rp)
{
	struct request *other;

	for (int i = 0; i < CANCEL_TRIES; i++) {
		pthread_mutex_lock(&rq->s->lock);
		HASH_FIND(hh, rq->s->in_flight, &rq->h.a, sizeof(rq->h.a), other);
		if (other)
			request_cancel(other);
		pthread_mutex_unlock(&rq->s->lock);
		if (!other)
			break;
		usleep(2000);
	}
	return 0;
}
