/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Admits, saves and ends the entries of the write-back queue; see queue.h. */
#include "mfsfuse/client/write_back/queue.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/change_log/rules.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/base/watchdog_sleep.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/inodes/write_errors.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/transport/outbox.h"
#include "mfsfuse/client/write_back/job_logs.h"
#include "mfsfuse/client/write_back/ordering.h"

/*
 * A recall waits for all entries, so the link must carry them well within the recall's deadline.
 * Each kind has its own room, or one job's large file would make another job wait for each change.
 */
#define WRITES_MAX (STATE_WRITES_MAX / 2)
#define WRITE_BYTES_MIN ((size_t)256 << 10)
#define WRITE_BYTES_MAX ((size_t)8 << 20)
#define QUICK_MS 200u
#define LOGGED_MAX (STATE_WRITES_MAX * 3 / 4)
#define LOGGED_BYTES_MAX (1u << 20)
#define ROOM_WAIT_MS TEST_NUMBER("mfs/room-wait-ms", 5)

static bool is_logged(const struct call *c)
{
	return c->h.flags & MFS_FLAG_RECORD;
}

static struct queue_load *load_of(const struct call *c)
{
	return is_logged(c) ? &c->peer->write_back.logged : &c->peer->write_back.writes;
}

bool queue_has_request(struct peer *p)
{
	if (!request_is_resent())
		return false;
	LOCK_SCOPE(&p->lock);
	return call_find(p, request_number());
}

/* ------------------------------------------------------------------ what may enter */

static bool may_enter_as_write(const struct call *c)
{
	const struct write_back_queue *q = &c->peer->write_back;

	return grants_allow_early_write(&c->inode->grants, c->file->id) && !order_is_held(c) &&
	       q->writes.count < WRITES_MAX &&
	       q->writes.bytes + c->h.len <= MAX(q->write_bytes_max, WRITE_BYTES_MIN);
}

/* The server keeps the order only within a mount. */
static bool is_in_order(const struct call *c)
{
	const struct job_log *l = c->log;

	return l->mount == c->h.node.mount ||
	       change_log_has_reached(l->shared, change_log_mark(l->shared));
}

/* See ops/new_files.h. */
static bool is_about_new_file(const struct call *c)
{
	const struct file *f = c->file;

	return f && f->inode->logged == f && !f->err &&
	       (f->is_unborn || grants_allow_early_write(&f->inode->grants, f->id));
}

static bool is_about_own_file(const struct call *c)
{
	const bool removes = c->h.op == MFS_OP_REMOVE;
	const struct inode *i = removes ? c->inode2 : c->inode;

	return own_changes_allow_early(&i->grants, removes ? NULL : &c->own, c->log->job, c->h.uid,
				       deleg_clock());
}

static bool may_enter_from_log(const struct call *c)
{
	const struct peer *p = c->peer;
	const struct queue_load *load = &p->write_back.logged;

	return c->log->shared->is_open && p->stream && p->term.is_on && load->count < LOGGED_MAX &&
	       load->bytes + c->h.len <= LOGGED_BYTES_MAX && is_in_order(c) &&
	       (is_about_new_file(c) || is_about_own_file(c));
}

/* An ordinary call would wait for the whole log, and so would the rest of its file. */
void queue_await_room(const struct call *c)
{
	const struct timespec end = clock_deadline(ROOM_WAIT_MS);
	struct write_back_queue *q = &c->peer->write_back;

	LOCK_SCOPE(&c->peer->lock);
	while (c->peer->stream && (q->logged.count >= LOGGED_MAX || !is_in_order(c)) &&
	       pthread_cond_clockwait(&q->has_shrunk, &c->peer->lock, CLOCK_MONOTONIC, &end) == 0)
		;
}

void queue_time_write(const struct call *c)
{
	size_t *max = &c->peer->write_back.write_bytes_max;

	if ((uint64_t)clock_ms() - c->start > QUICK_MS)
		*max /= 2;
	else
		*max = MIN(*max + c->size, WRITE_BYTES_MAX);
}

/* ------------------------------------------------------------------ entering */

/* Copies the call into the saved state, under a rising number. Returns false if that is full. */
static bool save(struct call *c)
{
	c->rec = state_take(STATE_WRITES);
	if (!c->rec)
		return false;
	memcpy(c->rec->frame, c->frame.bytes, c->frame.len);
	c->rec->inode = c->inode->id;
	atomic_signal_fence(memory_order_release);
	c->rec->id = xid_next();
	return true;
}

/* The saved state has the entry before the log counts it, so a crash leaves nobody waiting. */
static bool save_for_log(struct call *c)
{
	struct change_log *shared = c->log->shared;
	const struct mfs_hdr plain = c->h;

	c->log->mount = c->h.node.mount;
	c->h.flags |= MFS_FLAG_BEHIND | MFS_FLAG_RECORD;
	c->h.err = jobid_seq(c->log->job);
	mfs_hdr_pack(&c->h, c->frame.bytes);
	if (save(c) && change_log_confirm(shared, change_log_announce(shared, c->rec->id)))
		return true;
	state_put(STATE_WRITES, steal_ptr(c->rec));
	c->h = plain;
	mfs_hdr_pack(&c->h, c->frame.bytes);
	watchdog_kick(); /* a call may have taken its mark */
	return false;
}

/* The table gives the order in which calls are resent. Another call keeps it from being freed. */
static void move_to_end(struct call *c)
{
	if (!c->hh.next)
		return;
	HASH_DEL(c->peer->calls, c);
	HASH_ADD(hh, c->peer->calls, h.xid, sizeof(c->h.xid), c);
}

static void count_entry(struct call *c)
{
	struct file *f = is_logged(c) ? NULL : file_find(c->peer, c->h.file);

	load_of(c)->count++;
	load_of(c)->bytes += c->h.len;
	c->must_arrive = true;
	c->frame.may_linger = is_logged(c);
	if (is_logged(c))
		job_logs_count_entry(1);
	if (f) {
		f->last_early_write = c->h.xid;
		f->wrote_ms = (uint64_t)clock_ms();
	}
}

bool queue_try_enter(struct call *c, enum entry_kind kind)
{
	/* Only a logged entry may name an unborn file by its number. */
	const bool is_addressed = order_address(c);

	if (kind == ENTRY_WRITE && !(is_addressed && may_enter_as_write(c) && save(c)))
		return false;
	if (kind == ENTRY_LOGGED && !(may_enter_from_log(c) && save_for_log(c)))
		return false;
	move_to_end(c);
	count_entry(c);
	c->peer->write_back.early_writes += c->h.op == MFS_OP_WRITE;
	own_changes_note_ordered(&c->inode->grants, &c->own);
	return true;
}

/* The job may have had its answer, so a logged entry counts even if it was never announced. */
void queue_restore(struct call *c)
{
	c->log = is_logged(c) ? job_log_get(jobid_make(c->peer->number, c->h.err)) : NULL;
	if (c->log) {
		c->log->has_restored_entry = true;
		c->log->mount = c->h.node.mount;
		if (change_log_mark(c->log->shared) < c->rec->id)
			(void)change_log_announce(c->log->shared, c->rec->id);
	}
	LOCK_SCOPE(&c->peer->lock);
	count_entry(c);
}

void queue_prepare_resend(struct call *c)
{
	if (!is_logged(c))
		return;
	if (c->log && c->log->shared->has_failed)
		c->h.err = 0;
	for (const struct call *w = c; w && c->h.op == MFS_OP_CREATE; w = w->hh.next)
		if (w->h.op == MFS_OP_WRITE && w->h.file == c->h.file && w->rec)
			c->h.c = MAX(c->h.c, w->h.a + w->h.len);
}

/* ------------------------------------------------------------------ leaving */

static const char *verb_of(const struct call *c)
{
	if (c->h.op == MFS_OP_CREATE)
		return "create";
	return c->h.op == MFS_OP_REMOVE ? "remove" : "write";
}

static void fail_log(const struct call *c, int err)
{
	char name[MFS_NAME_MAX + 1] = "a file", text[CHANGE_LOG_TEXT_MAX];

	inode_put(inode_place(c->inode, name));
	snprintf(text, sizeof(text),
		 "Home could not %s %.60s (%s); the job had been told that it could, so it was "
		 "killed",
		 verb_of(c), c->name ? c->name : name, strerror(err));
	LOCK_SCOPE(&c->peer->lock);
	job_log_fail(c->log, text);
}

bool queue_judge(const struct call *c, const struct result *r)
{
	int err = r->err;

	if (!err && c->h.op == MFS_OP_WRITE && r->h->a < c->h.len)
		err = ENOSPC;
	if (err && !is_logged(c))
		write_error_keep(c, err);
	else if (err && c->log)
		fail_log(c, err);
	return !err;
}

void queue_leave(struct call *c, bool is_applied)
{
	struct queue_load *load = load_of(c);
	struct file *f = file_find(c->peer, c->h.file);

	if (f && f->last_early_write == c->h.xid)
		f->last_early_write = 0;
	if (is_logged(c) && c->log && is_applied)
		change_log_settle(c->log->shared, c->rec->id, true);
	state_put(STATE_WRITES, steal_ptr(c->rec));
	assert(load->count && load->bytes >= c->h.len);
	load->count--;
	load->bytes -= c->h.len;
	if (is_logged(c))
		job_logs_count_entry(-1);
	pthread_cond_broadcast(&c->peer->write_back.has_shrunk);
}
