/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The watchdog thread of mosix-mfs ends calls that wait too long for a connection, and calls whose
 * caller was killed.
 *
 * The kernel reports only the first signal to a waiting caller, and a file operation must not fail
 * with EINTR for a signal that the caller handles. So once a caller is interrupted, the watchdog
 * polls its pending signals for SIGKILL. Any signal ends a wait for a lock.
 */
#include "mfsfuse/client/session/watchdog.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/mfs/job_marks.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/watchdog_sleep.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/lock_notices.h"
#include "mfsfuse/client/transport/outbox.h"
#include "mfsfuse/wire/start_thread.h"

#define CHANGE_MS 1000 /* for which a killed process waits for its change */
#define STATUS_MAX 16384
/*
 * For a node that has long been dead, a failed attempt to connect counts for calls that start
 * within this time.
 */
#define RECENT_ATTEMPT_MS 1000u

/* Set by a tick that leaves calls to check at the next one. */
static bool pending;

/* ------------------------------------------------------------------ killed callers */

static bool has_sigkill(const char *status, const char *field)
{
	return number_after(status, field, 16) & 1ull << (SIGKILL - 1);
}

static bool was_killed(pid_t pid)
{
	_cleanup_free_ char *text = NULL;

	if (file_read_at(AT_FDCWD, proc_path(pid, "status").s, STATUS_MAX, &text, NULL) < 0)
		return true; /* the process is gone */
	return has_sigkill(text, "\nSigPnd:") || has_sigkill(text, "\nShdPnd:");
}

static void send_cancel(struct peer *p, const struct call *c)
{
	peer_notify_locked(
		p, &(struct mfs_hdr){.op = MFS_OP_CANCEL, .node = c->h.node, .a = c->h.xid});
}

/* Whoever has waited for a killed process expects that it changes no file any more. */
static bool is_changing(const struct peer *p, const struct call *c)
{
	return p->stream && mfs_op_is_change(c->h.op) &&
	       (uint64_t)clock_ms() < c->start + CHANGE_MS;
}

/*
 * Returns true if the caller must get EINTR now; cancels a wait for a lock at the server. Needs the
 * peer's lock.
 */
static bool handle_interrupt(struct peer *p, struct call *c)
{
	if (!c->changes_locks)
		return !is_changing(p, c) && was_killed(c->pid);
	/*
	 * The kernel closes the file as soon as it has an answer. That must not overtake a lock
	 * call in flight, or the server would keep the lock of a dead process.
	 */
	if (!p->stream || c->parked || c->awaits_turn)
		return c->waits_for_lock || was_killed(c->pid);
	/* Cancel at each tick: the server ignores a CANCEL that overtakes the call. */
	if (c->waits_for_lock)
		send_cancel(p, c);
	return false;
}

/* ------------------------------------------------------------------ ticks */

/* The most calls of a peer that one tick ends. */

#define BATCH 64

struct ended_calls {
	struct {
		struct call *call; /* NULL: the call stays; only its request is answered */
		fuse_req_t req;
		int err;
	} list[BATCH];
	unsigned int count;
};

/*
 * Returns true if the call must stay in the table: it must reach the server in any case, or the
 * server may be carrying it out and the result must be undone.
 */
static bool must_stay(const struct call *c, int err)
{
	const bool sent = c->frame.was_sent || c->frame.is_queued;

	return c->must_arrive || (sent && (err == EINTR || c->changes_locks));
}

static void give_up(struct call *c, int err, struct ended_calls *e)
{
	const unsigned int n = e->count++;

	e->list[n].err = err;
	if (must_stay(c, err)) {
		e->list[n].req = c->req;
		c->req = NULL;
	} else {
		call_remove(c);
		e->list[n].call = c;
	}
}

/*
 * Cancels an abandoned lock wait at each tick until it ends, because the server may not have seen
 * the call yet and could grant a lock that nobody wants.
 */
static void cancel_abandoned(struct peer *p, const struct call *c)
{
	if (!p->stream || !c->waits_for_lock)
		return;
	send_cancel(p, c);
	pending = true;
}

/* Returns the time at which the call stops waiting for a connection; 0 while connected. */
static uint64_t peer_deadline(const struct peer *p, const struct call *c)
{
	const unsigned int patience = TEST_NUMBER("mfs/patience-ms", client.timeout_ms);

	if (p->stream)
		return 0;
	if (c->start < p->down_since)
		return p->down_since + client.timeout_ms - PEER_SILENCE_MS;
	/*
	 * The node has long been down: give up soon after one failed attempt. Allow for a restart,
	 * because the connection may merely have been unused and the node's mosixd may be
	 * restarting.
	 */
	if (c->start - p->down_since > client.timeout_ms &&
	    p->last_connect_ms + RECENT_ATTEMPT_MS >= c->start)
		return p->connect_failed ? p->connect_failed_since + PEER_RESTART_MS
					 : c->start + PEER_RESTART_MS;
	return c->start + patience;
}

/*
 * A lost home may run its jobs again elsewhere. It then refuses the late changes of their old
 * copies (common/mfs/lost_copies.h). A third node cannot, so they must not wait for that node.
 */
static bool end_late_change(struct peer *p, struct call *c, struct ended_calls *e)
{
	if (p->stream || !p->view || peer_is_sealed(p) || !mfs_op_is_change(c->h.op))
		return false;
	pending = true;
	if (e->count == BATCH || !job_mark_is_set(jobid_make(p->view, 0), JOB_MARK_HOME_LOST))
		return false;
	call_remove(c);
	e->list[e->count].call = c;
	e->list[e->count++].err = EHOSTUNREACH;
	return true;
}

static void check_call(struct peer *p, struct call *c, uint64_t now, struct ended_calls *e)
{
	const uint64_t deadline = peer_deadline(p, c);
	int err = 0;

	if (c->busy || end_late_change(p, c, e))
		return;
	if (call_is_abandoned(c)) {
		cancel_abandoned(p, c);
		return;
	}
	if (c->interrupted && c->req && handle_interrupt(p, c))
		err = EINTR;
	else if (deadline && deadline <= now && !caller_is_at_home(c->pid, p->number))
		err = EHOSTUNREACH;
	if (err && e->count < BATCH)
		give_up(c, err, e);
	else if (deadline || (c->interrupted && c->req))
		pending = true;
}

static void check_peer(struct peer *p)
{
	struct ended_calls e = {.count = 0};
	struct call *c, *next;
	uint64_t now = (uint64_t)clock_ms();

	pthread_mutex_lock(&p->lock);
	HASH_ITER (hh, p->calls, c, next)
		check_call(p, c, now, &e);
	pthread_mutex_unlock(&p->lock);
	for (unsigned int i = 0; i < e.count; i++) {
		if (e.list[i].call)
			call_finish(e.list[i].call, e.list[i].err, NULL, NULL, 0);
		else
			fuse_reply_err(e.list[i].req, e.list[i].err);
	}
	if (lock_notices_check(p) || e.count == BATCH)
		pending = true;
}

static void *watchdog_thread(void *arg)
{
	for (;;) {
		watchdog_sleep(pending);
		pending = false;
		for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
			check_peer(p);
	}
	return NULL;
}

int watchdog_start(void)
{
	return thread_start(watchdog_thread, NULL, 0);
}
