/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends recalls, tracks their acknowledgements, and fences off clients that miss the deadline. See
 * delegations.h.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/session/connection.h"

#define RECALLS_MAX 4096u     /* outstanding for one hold */
#define DISCONNECTED_MS 2000u /* a disconnected client has dropped its cache by then */

bool deleg_is_available(void)
{
	return deleg.is_available;
}

/* ------------------------------------------------------------------ recalls */

/* Ends a recall that the client has acknowledged or that is no longer needed. */
static void recall_end(struct recall *r)
{
	struct hold *h = r->h;

	assert(!r->m || r->m->pending_recalls);
	assert(!h || h->pending_recalls);
	DL_DELETE(deleg.recalls, r);
	DL_DELETE2(r->s->recalls, r, s_prev, s_next);
	if (r->m)
		r->m->pending_recalls--;
	if (h)
		h->pending_recalls--;
	if (h && r->whole_hold && h->state == HOLD_RECALLING)
		hold_free(h);
	free(r);
	pthread_cond_broadcast(&deleg.cond);
	deleg_barrier_wake();
}

/* Stops granting and disconnects the client, which then drops its whole cache. */
static void stop_delegating(struct session *s)
{
	s->delegating = false;
	session_shut(s);
}

static void recall_send(struct hold *h, uint64_t what, const char *name, struct mutation *m)
{
	const struct mfs_hdr hdr = {
		.op = MFS_OP_RECALL,
		.node = h->fh,
		.a = ++deleg.age,
		.b = what,
	};
	struct recall *r = calloc(1, sizeof(*r));

	assert(h->state != HOLD_FENCED);
	if (!r) {
		stop_delegating(h->s);
		return;
	}
	r->number = hdr.a;
	r->s = h->s;
	r->h = h;
	r->whole_hold = h->state == HOLD_RECALLING;
	r->deadline = (uint64_t)clock_ms() + RECALL_MS;
	r->m = m;
	if (m)
		m->pending_recalls++;
	h->pending_recalls++;
	h->s->recall_count++;
	DL_APPEND(deleg.recalls, r);
	DL_APPEND2(h->s->recalls, r, s_prev, s_next);
	/*
	 * Without a connection, the recall stays until the client returns or the deadline passes.
	 */
	if (!conn_callback(h->s, &hdr, name) || h->pending_recalls > RECALLS_MAX)
		session_shut(h->s);
}

void recall_all(struct hold *h, struct mutation *m)
{
	const uint64_t what = h->o->dir || h->contents ? MFS_RECALL_ALL : MFS_RECALL_ATTR;

	if (h->state == HOLD_FENCED)
		return;
	if (h->state == HOLD_LIVE) {
		h->state = HOLD_RECALLING;
		recall_send(h, what, NULL, m);
		return;
	}
	/* A recall is already in flight. Send another one that this mutation can wait for. */
	if (m)
		recall_send(h, what, NULL, m);
}

void recall_name(struct hold *h, const char *name)
{
	if (h->state == HOLD_LIVE && nameset_take(&h->names, name))
		recall_send(h, MFS_RECALL_NAME, name, NULL);
}

/*
 * Returns @m if it has to wait for the recall of @h, or NULL. A mutation waits for its own client
 * only if that has the file's contents. The client's kernel keeps a directory locked until the
 * reply and cannot complete the recall before. The client drops a file's attributes before it reads
 * the reply.
 */
static struct mutation *waiting_mutation(const struct hold *h, struct mutation *m)
{
	return m && (h->s != m->s || h->contents) ? m : NULL;
}

void object_recall(struct object *o, struct mutation *m)
{
	struct hold *h, *next;

	o->changed_age = ++deleg.age;
	DL_FOREACH_SAFE (o->holds, h, next)
		recall_all(h, waiting_mutation(h, m));
}

/* A write grant alone caches nothing, but its file may still be watched for an earlier mirror. */
static bool follows_change(const struct hold *h, const struct mutation *m)
{
	if (m && m->s != h->s)
		return false;
	return h->mirror_until ? mirror_is_only_grant(h) && (!m || m->is_mirrored)
			       : h->writes && !m;
}

void object_recall_unmirrored(struct object *o, struct mutation *m)
{
	struct hold *h;

	o->changed_age = ++deleg.age;
	DL_FOREACH (o->holds, h)
		if (!follows_change(h, m))
			recall_all(h, waiting_mutation(h, m));
}

void objects_recall(bool attributes_too)
{
	struct object *o, *next;

	HASH_ITER (hh, deleg.objects, o, next) {
		if (attributes_too || o->dir || o->fd >= 0 || o->polled)
			object_recall(o, NULL);
	}
	mirrors_recall(true);
}

void object_times_changed(struct object *o, struct mutation *m)
{
	struct hold *h;

	o->changed_age = ++deleg.age;
	DL_FOREACH (o->holds, h) {
		if (h->state == HOLD_RECALLING) {
			recall_all(h, waiting_mutation(h, m));
		} else if (h->attr) {
			h->attr = h->reports_new_names = false;
			recall_send(h, MFS_RECALL_ATTR, NULL, waiting_mutation(h, m));
		}
	}
}

static bool is_name_granted(const struct object *o, const char *name)
{
	const struct hold *h;

	DL_FOREACH (o->holds, h) {
		if (h->state == HOLD_LIVE && nameset_has(&h->names, name))
			return true;
	}
	return false;
}

/* A client knows of its own changes, but takes a directory on two mounts for two directories. */
static bool knows_of_change(const struct hold *h, const struct mutation *m)
{
	return m && h->s == m->s &&
	       (h->fh.mount == m->node->mount || h->fh.kind == MFS_FH_ROOT ||
		m->node->kind == MFS_FH_ROOT);
}

void object_name_changed(struct object *o, const char *name, struct mutation *m)
{
	struct hold *h, *next;

	/*
	 * A local process made the change and does not wait for recalls. Make sure that its next
	 * change finds nothing to recall.
	 */
	if (!m) {
		object_add_recent(o, name);
		if (is_name_granted(o, name)) {
			object_pause_grants(o);
			object_recall(o, NULL);
			return;
		}
	}
	o->changed_age = ++deleg.age;
	DL_FOREACH_SAFE (o->holds, h, next) {
		uint64_t what = 0;

		if (h->state == HOLD_RECALLING)
			recall_all(h, waiting_mutation(h, m));
		if (h->state != HOLD_LIVE || knows_of_change(h, m))
			continue;
		if (nameset_take(&h->names, name))
			what |= MFS_RECALL_NAME;
		if (h->attr || h->reports_new_names)
			what |= MFS_RECALL_ATTR;
		h->attr = h->reports_new_names = false;
		if (what)
			recall_send(h, what, what & MFS_RECALL_NAME ? name : NULL,
				    waiting_mutation(h, m));
	}
}

/* ------------------------------------------------------------------ sessions */

/*
 * Drops the session's holds and recalls. Without @all, files with delegated contents keep their
 * descriptors, because the client may have them open.
 */
static void session_drop_holds(struct session *s, bool all)
{
	struct hold *h, *next;

	while (s->recalls) {
		/* Keep the file's descriptor: the client may have the file open. */
		if (!all && s->recalls->h && s->recalls->h->contents)
			s->recalls->whole_hold = false;
		recall_end(s->recalls);
	}
	HASH_ITER (hh, s->holds, h, next)
		hold_free(h);
	HASH_ITER (hh, s->file_holds, h, next) {
		if (!h->contents || all) {
			hold_free(h);
			continue;
		}
		assert(!h->pending_recalls);
		mirror_end(h);
		h->state = HOLD_FENCED;
		object_release_unused(h->o);
	}
}

void session_fence(struct session *s)
{
	log_warn("Node %u did not answer a cache recall in time; disconnecting it", s->node);
	if (s->delegating)
		stop_delegating(s);
	session_drop_holds(s, false);
}

int recalls_expire(uint64_t now)
{
	while (deleg.recalls && deleg.recalls->deadline <= now)
		session_fence(deleg.recalls->s);
	return deleg.recalls ? (int)(deleg.recalls->deadline - now) : -1;
}

void deleg_pause(struct session *s)
{
	LOCK_SCOPE(&deleg.lock);
	s->delegating = false;
}

void deleg_end(struct session *s)
{
	LOCK_SCOPE(&deleg.lock);
	s->delegating = false;
	session_drop_holds(s, true);
	assert(!s->holds && !s->file_holds && !s->recalls);
}

/*
 * Drops the holds of a session that has been disconnected for so long that its client has dropped
 * its cache.
 */
static void drop_holds_if_away(struct session *s, void *arg)
{
	if (session_disconnected_ms(s) < DISCONNECTED_MS)
		return;
	LOCK_SCOPE(&deleg.lock);
	if (!s->delegating || session_disconnected_ms(s) >= DISCONNECTED_MS) {
		s->delegating = false;
		session_drop_holds(s, false);
	}
}

void deleg_drop_disconnected(void)
{
	sessions_each(drop_holds_if_away, NULL);
}

/* ------------------------------------------------------------------ requests of clients */

int op_delegate(struct request *rq, struct reply *rp)
{
	if (!deleg.is_available)
		return -EOPNOTSUPP;
	LOCK_SCOPE(&deleg.lock);
	session_drop_holds(rq->s, true);
	rq->s->delegating = true;
	rp->h.c = ++deleg.age;
	return 0;
}

int op_recalled(struct request *rq, struct reply *rp)
{
	struct recall *r;

	LOCK_SCOPE(&deleg.lock);
	DL_SEARCH_SCALAR2(rq->s->recalls, r, number, rq->h.a, s_next);
	if (r)
		recall_end(r);
	return 0;
}

/* Ends the hold through a recall, because a new grant may be in flight. */
int op_return(struct request *rq, struct reply *rp)
{
	struct hold *h;

	LOCK_SCOPE(&deleg.lock);
	h = hold_find(rq->s, &rq->h.node);
	if (h && h->state == HOLD_LIVE)
		recall_all(h, NULL);
	return 0;
}

void deleg_barrier_wake(void)
{
	/* If the eventfd is full, a wake-up is pending. */
	if (deleg.wake_fd >= 0)
		(void)eventfd_write(deleg.wake_fd, 1);
}
