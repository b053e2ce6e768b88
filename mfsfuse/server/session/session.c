/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the server's table of sessions and each session's requests in flight and open files.
 * server.h says what a session is. Sessions that stay disconnected expire here.
 *
 * After a broken connection the client resends its requests, and the server may hold two copies of
 * one, each in a thread that can be slow. Three rules let a change take effect exactly once:
 *
 *  - No request begins once a newer connection has replaced its own. So the resent copy finds the
 *    first one running or finished, or else that one never runs.
 *  - A reply goes only to a connection on which its request has come. So the client cannot go on,
 *    and for example release a lock, while a copy has yet to begin.
 *  - A finished request that must not run twice leaves its reply (cached_replies.h).
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/mfs_ioctl.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/delegation/write_behind.h"
#include "mfsfuse/server/inotify/file_events.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/ops/working_directories.h"
#include "mfsfuse/server/session/cached_replies.h"
#include "mfsfuse/server/session/pins.h"
#include "mfsfuse/server/sharing/running_programs.h"
#include "mfsfuse/server/sharing/writers.h"

#define GRACE_MS 60000
#define SESSIONS_MAX 16384

static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
static struct session *sessions;
static unsigned int session_count;

static void served_files_free(struct session *s);

/* ------------------------------------------------------------------ the table */

int session_get(const uint8_t id[MFS_SESSION_SIZE], struct session **ret, bool *ret_resumed)
{
	struct session *s;

	LOCK_SCOPE(&table_lock);
	for (s = sessions; s; s = s->next) {
		if (memcmp(s->id, id, MFS_SESSION_SIZE) == 0)
			break;
	}
	*ret_resumed = s != NULL;
	if (!s) {
		if (session_count == SESSIONS_MAX)
			return -EUSERS;
		s = calloc(1, sizeof(*s));
		if (!s)
			return -ENOMEM;
		memcpy(s->id, id, MFS_SESSION_SIZE);
		pthread_mutex_init(&s->lock, NULL);
		s->refs = 1; /* the table's reference */
		LL_PREPEND(sessions, s);
		session_count++;
	}
	s->refs++;
	*ret = s;
	return 0;
}

void session_put(struct session *s)
{
	LOCK_SCOPE(&table_lock);
	assert(s->refs > 1); /* only sessions_expire() drops the table's reference */
	s->refs--;
}

uint64_t session_number_conn(struct session *s)
{
	LOCK_SCOPE(&s->lock);
	return ++s->conn_number;
}

bool session_attach(struct session *s, struct conn *c, uint64_t number)
{
	struct conn *old;

	pthread_mutex_lock(&s->lock);
	if (number != s->conn_number) {
		pthread_mutex_unlock(&s->lock);
		return false;
	}
	conn_get(c);
	old = s->conn;
	assert(old != c);
	s->conn = c;
	pthread_mutex_unlock(&s->lock);
	deleg_pause(s);
	if (old) {
		conn_shut(old);
		conn_put(old);
	}
	return true;
}

void session_detach(struct session *s, struct conn *c)
{
	bool mine;

	pthread_mutex_lock(&s->lock);
	mine = s->conn == c;
	if (mine) {
		s->conn = NULL;
		s->disconnected_ms = (uint64_t)clock_ms();
	}
	pthread_mutex_unlock(&s->lock);
	if (mine)
		conn_put(c);
}

uint64_t session_disconnected_ms(struct session *s)
{
	LOCK_SCOPE(&s->lock);
	return s->conn ? 0 : (uint64_t)clock_ms() - s->disconnected_ms + 1;
}

void session_shut(struct session *s)
{
	LOCK_SCOPE(&s->lock);
	if (s->conn)
		conn_shut(s->conn);
}

void sessions_each(void (*fn)(struct session *s, void *arg), void *arg)
{
	LOCK_SCOPE(&table_lock);
	for (struct session *s = sessions; s; s = s->next)
		fn(s, arg);
}

static void session_free(struct session *s)
{
	assert(!s->conn && !s->in_flight && !s->ordered && !s->lock_waiters);
	deleg_end(s);
	events_end(s);
	lock_owners_free(s);
	served_files_free(s);
	held_dirs_free(s->held_dirs);
	pins_free(s);
	cached_replies_free(s);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

/* Cancels the requests of an expired session, which may still be waiting for locks. */
static bool session_cancel_if_expired(struct session *s)
{
	struct request *rq, *next;

	LOCK_SCOPE(&s->lock);
	if (s->conn ||
	    s->disconnected_ms + TEST_NUMBER("mfs/grace-ms", GRACE_MS) >= (uint64_t)clock_ms())
		return false;
	HASH_ITER (hh, s->in_flight, rq, next)
		request_cancel(rq);
	return true;
}

void sessions_expire(void)
{
	struct session *dead = NULL, **p, *s;

	pthread_mutex_lock(&table_lock);
	for (p = &sessions; (s = *p);) {
		if (session_cancel_if_expired(s) && s->refs == 1) {
			*p = s->next;
			session_count--;
			s->next = dead;
			dead = s;
		} else {
			p = &s->next;
		}
	}
	pthread_mutex_unlock(&table_lock);
	while ((s = dead)) {
		dead = s->next;
		session_free(s);
	}
}

/* ------------------------------------------------------------------ requests in flight */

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

void request_end(struct session *s, struct request *rq, struct reply *rp)
{
	LOCK_SCOPE(&s->lock);
	HASH_DEL(s->in_flight, rq);
	if (op_must_run_once(rq->h.op))
		cached_replies_add(s, &rp->h, rp->out.data, rp->out.len);
}

/* ------------------------------------------------------------------ open files */

static void served_file_free(struct session *s, struct served_file *f)
{
	if (f->has_open_grant || f->has_write_gate)
		grant_end(s, f);
	if (f->has_write_gate)
		behind_ungate(f->fd);
	lock_offer_withdraw(f->fd);
	if (f->flock_fd != f->fd) {
		lock_offer_withdraw(f->flock_fd);
		fd_close(f->flock_fd);
	}
	program_use_free(f->program, f->fd);
	writer_close(f->writer, f->fd);
	pthread_mutex_lock(&s->lock);
	if (f->prev)
		DL_DELETE(s->closing, f);
	pthread_mutex_unlock(&s->lock);
	pthread_mutex_destroy(&f->lock);
	free(f);
}

int served_file_add(struct session *s, uint64_t id, const struct mfs_fh *node,
		    const struct new_file *n)
{
	struct served_file *f = calloc(1, sizeof(*f)), *other = NULL;
	struct statx st = {0};
	bool added;

	if (!f) {
		writer_close(n->writer, n->fd);
		return -ENOMEM;
	}
	if (n->may_map)
		writer_allow_mapping(n->writer, n->fd, node);
	f->id = id;
	f->node = *node;
	f->fd = n->fd;
	f->flock_fd = n->fd;
	f->flags = n->flags;
	f->writer = n->writer;
	(void)statx(n->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_MNT_ID_UNIQUE,
		    &st);
	f->dir = S_ISDIR(st.stx_mode);
	f->is_remote = st.stx_mask && mounts_peek(&st).remote;
	f->appends = (n->flags & O_ACCMODE) != O_RDONLY && fcntl(n->fd, F_GETFL) & O_APPEND;
	if (!n->writer)
		f->program = program_use_new(s, node, n->fd, f->is_remote);
	f->has_open_grant = n->grants & MFS_GRANT_WHILE_OPEN;
	f->has_write_gate = n->grants & MFS_GRANT_WRITES;
	f->refs = 1;
	pthread_mutex_init(&f->lock, NULL);
	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->files, &id, sizeof(id), other);
	if (!other)
		HASH_ADD(hh, s->files, id, sizeof(f->id), f);
	/* Once the lock is dropped, the client may release the file and so free @f. */
	added = f->hh.tbl;
	pthread_mutex_unlock(&s->lock);
	FAIL_POINT("mfs/file-added");
	if (!added) {
		served_file_free(s, f);
		return other ? -EEXIST : -ENOMEM;
	}
	return 0;
}

int served_file_get(struct session *s, uint64_t id, struct served_file **ret)
{
	struct served_file *f = NULL;

	LOCK_SCOPE(&s->lock);
	HASH_FIND(hh, s->files, &id, sizeof(id), f);
	if (!f)
		return -EBADF;
	f->refs++;
	*ret = f;
	return 0;
}

int served_file_get_by_node(struct session *s, const struct mfs_fh *node, struct served_file **ret)
{
	LOCK_SCOPE(&s->lock);
	for (struct served_file *f = s->files; f; f = f->hh.next) {
		if (mfs_fh_equal(&f->node, node)) {
			f->refs++;
			*ret = f;
			return 0;
		}
	}
	return -EBADF;
}

bool session_is_closing(struct session *s, const struct mfs_fh *node)
{
	const struct served_file *f;

	LOCK_SCOPE(&s->lock);
	f = s->closing;
	while (f && !mfs_fh_equal(&f->node, node))
		f = f->next;
	return f;
}

unsigned int session_uses(struct session *s, const struct mfs_fh *node)
{
	unsigned int uses = 0;

	LOCK_SCOPE(&s->lock);
	for (const struct served_file *f = s->files; f; f = f->hh.next) {
		if (mfs_fh_equal(&f->node, node))
			uses |= f->writer ? MFS_USE_WRITE : MFS_USE_READ;
	}
	return uses;
}

void served_file_put(struct session *s, struct served_file *f)
{
	bool last;

	pthread_mutex_lock(&s->lock);
	last = --f->refs == 0;
	pthread_mutex_unlock(&s->lock);
	if (last)
		served_file_free(s, f);
}

/*
 * flock_retry() waits only for files in the table, so unlock the file before it leaves the table.
 */
static void end_flock(struct session *s, uint64_t id)
{
	_cleanup_file_ref_ struct file_ref file = {.s = s};

	if (served_file_get(s, id, &file.f) < 0 || !file.f->flocked)
		return;
	FAIL_POINT("mfs/flock-ends");
	if (!file.f->flock_shared) {
		(void)flock(file.f->fd, LOCK_UN);
	} else if (file.f->flock_fd != file.f->fd) {
		/* Only let go of the description: the lock ends with its last holder. */
		lock_offer_withdraw(file.f->flock_fd);
		(void)dup3(file.f->fd, file.f->flock_fd, O_CLOEXEC);
	}
}

void served_file_release(struct session *s, uint64_t id)
{
	struct served_file *f = NULL;
	bool last = false;

	end_flock(s, id);
	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->files, &id, sizeof(id), f);
	if (f) {
		HASH_DEL(s->files, f);
		DL_APPEND(s->closing, f);
		last = --f->refs == 0;
	}
	pthread_mutex_unlock(&s->lock);
	if (last)
		served_file_free(s, f);
}

static void served_files_free(struct session *s)
{
	struct served_file *f, *next;

	HASH_ITER (hh, s->files, f, next) {
		HASH_DEL(s->files, f);
		served_file_free(s, f);
	}
}

void file_ref_done(struct file_ref *r)
{
	if (r->f)
		served_file_put(r->s, r->f);
	r->f = NULL;
}
