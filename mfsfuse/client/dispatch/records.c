/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Issues and settles records, and holds the calls that must follow them; see records.h. */
#include "mfsfuse/client/dispatch/records.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/change_log/rules.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/base/watchdog_sleep.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/dispatch/write_behind.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/transport/peers.h"
#include "mfsfuse/client/write_back/job_logs.h"

/* A recall waits for all records under way. */
#define RECORDS_MAX (STATE_WRITES_MAX * 3 / 4)
#define RECORD_BYTES_MAX (1u << 20)
#define ROOM_WAIT_MS TEST_NUMBER("mfs/room-wait-ms", 5)

static bool new_file_allows(const struct call *c)
{
	const struct file *f = c->file;

	return f && f->inode->logged == f && !f->err && (f->is_unborn || behind_is_granted(f));
}

static void new_file_note_other_call(const struct call *c)
{
	if (c->inode)
		c->inode->logged = NULL;
	if (c->inode2)
		c->inode2->logged = NULL;
}

static bool new_file_address(struct call *c)
{
	struct inode *i = c->h.op == MFS_OP_LINK || c->h.op == MFS_OP_COPY ? c->inode2 : c->inode;
	struct file *f;

	if (!i || !inode_handle_is_unborn(&c->h.node))
		return true;
	f = i->files && i->files->is_unborn ? i->files : NULL;
	if (f && c->h.op != MFS_OP_GETATTR)
		return false;
	if (!f)
		c->h.node = inode_handle(i);
	else if (!c->pinned)
		call_set_file(c, f);
	mfs_hdr_pack(&c->h, c->frame.bytes);
	return true;
}

/*
 * After an ordinary OPEN home may lease the file. A REOPEN that waits for that lease must not hold
 * up our answer to the recall, so it goes ahead of later requests only while the file is own.
 */
static void own_file_note_call(struct call *c)
{
	if (c->h.op == MFS_OP_OPEN && c->inode)
		own_changes_disown(&c->inode->grants);
	if (c->h.op == MFS_OP_REMOVE && c->inode2)
		cached_file_end(c->inode2);
	if (c->h.op != MFS_OP_REOPEN || !c->file || !c->file->log)
		return;
	c->must_arrive = true;
	if (own_changes_are_of(&c->file->inode->grants, c->file->job, deleg_clock()))
		c->h.flags |= MFS_FLAG_BEHIND | MFS_FLAG_MIRRORED;
	mfs_hdr_pack(&c->h, c->frame.bytes);
}

/* ------------------------------------------------------------------ issuing */

/* Needs the peer's lock. */
static void count_record(struct call *c, int change)
{
	c->peer->records += (unsigned int)change;
	c->peer->record_bytes += (size_t)change * c->h.len;
	c->must_arrive = c->frame.may_linger = true;
	job_logs_count_record(change);
}

static bool has_room(const struct call *c)
{
	const struct peer *p = c->peer;

	return p->stream && p->term.is_on && p->records < RECORDS_MAX &&
	       p->record_bytes + c->h.len <= RECORD_BYTES_MAX;
}

static bool is_in_order(const struct call *c)
{
	const struct job_log *l = c->log;

	return l->mount == c->h.node.mount ||
	       change_log_has_reached(l->shared, change_log_mark(l->shared));
}

/* The table gives the order in which calls are resent. Another call keeps it from being freed. */
static void move_to_end(struct call *c)
{
	if (!c->hh.next)
		return;
	HASH_DEL(c->peer->calls, c);
	HASH_ADD(hh, c->peer->calls, h.xid, sizeof(c->h.xid), c);
}

static bool own_file_allows(const struct call *c)
{
	const bool removes = c->h.op == MFS_OP_REMOVE;
	const struct inode *i = removes ? c->inode2 : c->inode;

	return own_changes_allow_early(&i->grants, removes ? NULL : &c->own, c->log->job, c->h.uid,
				       deleg_clock());
}

/* The saved state has the record before the log counts it, so a crash leaves nobody waiting. */
static bool try_issue(struct call *c)
{
	struct change_log *shared = c->log->shared;
	const struct mfs_hdr plain = c->h;

	if (!shared->is_open || !has_room(c) || !is_in_order(c) ||
	    (!new_file_allows(c) && !own_file_allows(c)))
		return false;
	c->log->mount = c->h.node.mount;
	c->h.flags |= MFS_FLAG_BEHIND | MFS_FLAG_RECORD;
	c->h.err = jobid_seq(c->log->job);
	mfs_hdr_pack(&c->h, c->frame.bytes);
	c->rec = behind_save(c);
	if (!c->rec || !change_log_confirm(shared, change_log_announce(shared, c->rec->id))) {
		state_put(STATE_WRITES, steal_ptr(c->rec));
		c->h = plain;
		mfs_hdr_pack(&c->h, c->frame.bytes);
		watchdog_kick(); /* a call may have taken its mark */
		return false;
	}
	move_to_end(c);
	count_record(c, 1);
	c->peer->write_window.total += c->h.op == MFS_OP_WRITE;
	own_changes_note_ordered(&c->inode->grants, &c->own);
	return true;
}

/* An ordinary call would wait for the whole log, and so would the rest of its file. */
static void await_room(const struct call *c)
{
	const struct timespec end = clock_deadline(ROOM_WAIT_MS);
	struct peer *p = c->peer;

	LOCK_SCOPE(&p->lock);
	while (p->stream && (p->records >= RECORDS_MAX || !is_in_order(c)) &&
	       pthread_cond_clockwait(&p->record_ended, &p->lock, CLOCK_MONOTONIC, &end) == 0)
		;
}

fuse_req_t record_send(struct call *c, struct job_log *l, call_fn *done)
{
	fuse_req_t req = NULL;

	if (l) {
		c->log = l;
		l->refs++;
		/* cppcheck-suppress autoVariables ; records_admit() takes it back in call_send() */
		c->early_req = &req;
		await_room(c);
	}
	call_send(c, done);
	if (req)
		FAIL_POINT("mfs/record");
	return req;
}

/* The job may have had its answer, so the record counts even if it was never announced. */
void record_restore(struct call *c, call_fn *done)
{
	c->log = job_log_get(jobid_make(c->peer->number, c->h.err));
	if (c->log) {
		c->log->has_restored_record = true;
		c->log->mount = c->h.node.mount;
		if (change_log_mark(c->log->shared) < c->rec->id)
			(void)change_log_announce(c->log->shared, c->rec->id);
	}
	pthread_mutex_lock(&c->peer->lock);
	count_record(c, 1);
	pthread_mutex_unlock(&c->peer->lock);
	call_send(c, done);
}

void record_prepare_resend(struct call *c)
{
	if (!(c->h.flags & MFS_FLAG_RECORD))
		return;
	if (c->log && c->log->shared->has_failed)
		c->h.err = 0;
	for (const struct call *w = c; w && c->h.op == MFS_OP_CREATE; w = w->hh.next)
		if (w->h.op == MFS_OP_WRITE && w->h.file == c->h.file && w->rec)
			c->h.c = MAX(c->h.c, w->h.a + w->h.len);
}

/* ------------------------------------------------------------------ other calls */

/* The server runs these after the records on their mount, and they tell nobody anything. */
static bool only_looks(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_OPEN:
		return !(c->h.a & O_TRUNC);
	case MFS_OP_LOOKUP:
	case MFS_OP_GETATTR:
	case MFS_OP_GETXATTR:
	case MFS_OP_ACCESS:
	case MFS_OP_READLINK:
	case MFS_OP_READ:
	case MFS_OP_REOPEN:
	case MFS_OP_OPENDIR:
	case MFS_OP_READDIR:
	case MFS_OP_LIST:
		return true;
	default:
		return false;
	}
}

void records_call_begins(struct call *c)
{
	bool is_for_home;

	if (!c->log && !c->rec && job_logs_are_busy())
		c->log = job_log_find(c->pid ? caller_job(c->pid) : c->job);
	if (!c->log || c->rec)
		return;
	is_for_home = !c->peer->view && c->peer->number == jobid_home(c->log->job);
	/* Another mount of home may show the same files. */
	if (only_looks(c) && (!is_for_home || c->h.node.mount == c->log->mount)) {
		job_log_putp(&c->log);
		return;
	}
	if (!is_for_home)
		c->log->holds_other_peers = true;
	c->log_mark = change_log_mark(c->log->shared);
}

/* After a failure mosixd kills the job, whose files and locks must still end. */
static bool is_held_by_log(const struct call *c)
{
	if (!c->log || change_log_has_reached(c->log->shared, c->log_mark))
		return false;
	return !c->log->shared->has_failed || (c->req && c->h.op != MFS_OP_FLUSH);
}

bool records_refuse(const struct call *c)
{
	return c->awaits_turn && is_held_by_log(c) && c->log->shared->has_failed;
}

bool records_admit(struct call *c)
{
	fuse_req_t *early = steal_ptr(c->early_req);
	const bool is_addressed = new_file_address(c);

	if (early && try_issue(c))
		*early = steal_ptr(c->req);
	own_file_note_call(c);
	if (c->h.flags & MFS_FLAG_RECORD)
		return true;
	if (c->h.op == MFS_OP_OPEN || !only_looks(c))
		new_file_note_other_call(c);
	if (c->log && c->log->shared->has_failed && !c->awaits_turn)
		watchdog_kick();
	return is_addressed && !is_held_by_log(c);
}

/* ------------------------------------------------------------------ results */

static const char *verb_of(const struct call *c)
{
	if (c->h.op == MFS_OP_CREATE)
		return "create";
	return c->h.op == MFS_OP_REMOVE ? "remove" : "write";
}

static void fail_record(const struct call *c, int err)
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

static void settle(struct call *c, bool is_applied)
{
	LOCK_SCOPE(&c->peer->lock);
	if (c->log && is_applied)
		change_log_settle(c->log->shared, c->rec->id, true);
	state_put(STATE_WRITES, steal_ptr(c->rec));
	count_record(c, -1);
	pthread_cond_broadcast(&c->peer->record_ended);
	calls_send_waiting(c->peer);
}

void records_call_ends(struct call *c, const struct result *r)
{
	int err = r->err;

	if (!(c->h.flags & MFS_FLAG_RECORD))
		return;
	if (!err && c->h.op == MFS_OP_WRITE && r->h->a < c->h.len)
		err = ENOSPC;
	if (err && c->log)
		fail_record(c, err);
	/* This may close the file at home, where the next command may be about to execute it. */
	file_unpinp(&c->pinned);
	FAIL_POINT("mfs/settle");
	settle(c, !err);
	for (struct peer *p = c->log && c->log->holds_other_peers ? peer_next(NULL) : NULL; p;
	     p = peer_next(p)) {
		LOCK_SCOPE(&p->lock);
		calls_send_waiting(p);
	}
}
