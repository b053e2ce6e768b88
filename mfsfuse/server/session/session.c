/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the server's table of sessions; see session.h. */
#include "mfsfuse/server/session/session.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/mfs/ioctl.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/session/cached_replies.h"
#include "mfsfuse/server/session/connection.h"
#include "mfsfuse/server/session/pins.h"

#define GRACE_MS 60000
#define SESSIONS_MAX 16384

static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
static struct session *sessions;
static unsigned int session_count;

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

void session_hold(struct session *s)
{
	s->refs++;
}

void session_put(struct session *s)
{
	LOCK_SCOPE(&table_lock);
	assert(s->refs > 1); /* only its expiry drops the table's reference */
	s->refs--;
}

uint64_t session_number_conn(struct session *s)
{
	LOCK_SCOPE(&s->lock);
	return ++s->conn_number;
}

bool session_attach(struct session *s, struct conn *c, uint64_t number, struct conn **ret_previous)
{
	LOCK_SCOPE(&s->lock);
	if (number != s->conn_number)
		return false;
	assert(s->conn != c);
	conn_get(c);
	*ret_previous = s->conn;
	s->conn = c;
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

void session_free(struct session *s)
{
	assert(!s->conn && !s->in_flight && !s->ordered && !s->lock_waiters);
	pins_free(s);
	cached_replies_free(s);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

bool sessions_orphan(uint32_t node, uint64_t journal)
{
	bool found = false;

	LOCK_SCOPE(&table_lock);
	for (struct session *s = sessions; s; s = s->next) {
		if (s->node != node || !s->journal || s->journal == journal)
			continue;
		pthread_mutex_lock(&s->lock);
		found = s->is_orphan = true;
		pthread_mutex_unlock(&s->lock);
		session_shut(s);
	}
	return found;
}

/* Cancels the requests of an expired session, which may still be waiting for locks. */
static bool session_cancel_if_expired(struct session *s)
{
	struct request *rq, *next;

	LOCK_SCOPE(&s->lock);
	if (s->conn ||
	    (!s->is_orphan &&
	     s->disconnected_ms + TEST_NUMBER("mfs/grace-ms", GRACE_MS) >= (uint64_t)clock_ms()))
		return false;
	HASH_ITER (hh, s->in_flight, rq, next)
		request_cancel(rq);
	return true;
}

struct session *sessions_take_expired(void)
{
	struct session *dead = NULL, **p, *s;

	LOCK_SCOPE(&table_lock);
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
	return dead;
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
