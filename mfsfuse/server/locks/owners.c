/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each session's table of lock owners; see owners.h. */
#include "mfsfuse/server/locks/owners.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/file_shares.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/session/connection.h"
#include "mfsfuse/server/sharing/writers.h"

#define INFO_MAX 4096

struct lock_owner_key {
	struct mfs_fh node;
	uint64_t owner;
};

struct lock_owner {
	struct lock_owner_key key;
	int fd;
	uint32_t uid; /* has @fd in its share; root after an upgrade */
	struct writer *writer;
	atomic_bool closed; /* the file was closed during a request, perhaps finally */
	atomic_bool shared; /* another copy of the job may hold the description too */
	atomic_bool lost;   /* see lock_owners_lose() */

	/* Protected by the session's lock. */
	unsigned int refs;
	struct mfs_ticket joined;
	bool unlocked;         /* holds no lock any more: the last reference frees it */
	uint64_t file;         /* the open file through which it locked last */
	int64_t closing_until; /* ms until which a RELEASE may follow; 0: it may be a process */
	enum { OWNER_LIVE, OWNER_ENDING, OWNER_OUT_OF_TABLE } state;
	UT_hash_handle hh;
};

static struct lock_owner_key request_lock_owner_key(const struct request *rq)
{
	return (struct lock_owner_key){.node = rq->h.node, .owner = rq->h.a};
}

/* Never call this with the session's lock: close() blocks on a file system whose server is down. */
static void lock_owner_free(struct lock_owner *o)
{
	FAIL_POINT("mfs/locks-end");
	lock_offer_withdraw(o->fd);
	writer_close(o->writer, o->fd);
	file_shares_return(o->uid);
	free(o);
}

void lock_owner_put(struct session *s, struct lock_owner *o)
{
	bool last;

	pthread_mutex_lock(&s->lock);
	last = --o->refs == 0 && (o->unlocked || o->state == OWNER_OUT_OF_TABLE);
	if (last && o->state != OWNER_OUT_OF_TABLE)
		HASH_DEL(s->lock_owners, o);
	pthread_mutex_unlock(&s->lock);
	if (last)
		lock_owner_free(o);
}

struct lock_owner *lock_owner_find(const struct request *rq)
{
	const struct lock_owner_key key = request_lock_owner_key(rq);
	struct lock_owner *o = NULL;

	LOCK_SCOPE(&rq->s->lock);
	HASH_FIND(hh, rq->s->lock_owners, &key, sizeof(key), o);
	if (o)
		o->refs++;
	return o;
}

int lock_owner_new(const struct request *rq, int fd, struct lock_owner **ret)
{
	struct session *s = rq->s;
	struct lock_owner *o = calloc(1, sizeof(*o)), *other = NULL;
	bool added;

	if (!o || fd < 0 || file_shares_check(rq->h.uid, rq->h.flags & MFS_FLAG_RETAKE) < 0 ||
	    !file_shares_take(rq->h.uid)) {
		free(o);
		fd_close(fd);
		return -ENOLCK;
	}
	o->key = request_lock_owner_key(rq);
	o->uid = rq->h.uid;
	o->refs = 1;
	o->file = rq->h.file;
	o->fd = fd;
	o->writer = writer_new(s, WRITER_OF_LOCKS, o->fd, O_WRONLY); /* lasts until the locks end */
	writer_note_lock(o->writer, o->fd);
	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->lock_owners, &o->key, sizeof(o->key), other);
	if (other)
		other->refs++;
	else
		HASH_ADD(hh, s->lock_owners, key, sizeof(o->key), o);
	added = o->hh.tbl;
	pthread_mutex_unlock(&s->lock);
	*ret = other ? other : o;
	if (!added)
		lock_owner_free(o);
	return other || added ? 0 : -ENOLCK;
}

static void lock_owner_unlock(struct lock_owner *o)
{
	struct flock all = {.l_type = F_UNLCK, .l_whence = SEEK_SET};

	if (o->shared) {
		/* Let go of the description, but keep its number: other threads may use it. */
		lock_offer_withdraw(o->fd);
		(void)dup3(server.root, o->fd, O_CLOEXEC);
	} else {
		(void)fcntl(o->fd, F_OFD_SETLK, &all);
	}
}

/* lock_owners_has_closing() sees only the table, so an owner loses its locks before it leaves that.
 */
static void lock_owner_finish_end(struct session *s, struct lock_owner *o)
{
	lock_owner_unlock(o);
	pthread_mutex_lock(&s->lock);
	assert(o->state == OWNER_ENDING);
	HASH_DEL(s->lock_owners, o);
	o->state = OWNER_OUT_OF_TABLE;
	pthread_mutex_unlock(&s->lock);
	lock_owner_put(s, o);
}

/*
 * Releases all locks of an owner. Another thread of the program may be waiting for a lock: the
 * descriptor stays open until that wait ends, and a lock granted later is kept. No thread waits on
 * a shared description (op_setlk()).
 */
static void lock_owner_end(struct session *s, const struct lock_owner_key *key)
{
	struct lock_owner *o = NULL;
	bool leaves = false;

	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->lock_owners, key, sizeof(*key), o);
	if (o) {
		leaves = o->shared && o->state == OWNER_LIVE;
		if (leaves)
			o->state = OWNER_ENDING;
		o->closed = o->refs > 0;
		o->unlocked = true;
		o->refs++;
	}
	pthread_mutex_unlock(&s->lock);
	if (leaves) {
		lock_owner_finish_end(s, o);
	} else if (o) {
		lock_owner_unlock(o);
		lock_owner_put(s, o);
	}
}

/* Returns a counted reference to an owner that ends with @file, or NULL. */
static struct lock_owner *lock_owner_begin_end(struct session *s, uint64_t file)
{
	struct lock_owner *o;

	LOCK_SCOPE(&s->lock);
	for (o = s->lock_owners; o && (o->file != file || o->state != OWNER_LIVE);)
		o = o->hh.next;
	if (o) {
		o->state = OWNER_ENDING;
		o->refs++;
	}
	return o;
}

void lock_owners_release(struct session *s, uint64_t file)
{
	struct lock_owner *o;

	while ((o = lock_owner_begin_end(s, file)))
		lock_owner_finish_end(s, o);
}

/* Notes that a descriptor of @file was closed, perhaps the last. @owner is b of MFS_OP_FLUSH. */
static void lock_owners_note_close(struct session *s, uint64_t file, uint64_t owner)
{
	LOCK_SCOPE(&s->lock);
	for (struct lock_owner *o = s->lock_owners; o; o = o->hh.next) {
		if (o->file == file && (o->closing_until || (owner && o->key.owner == owner)))
			o->closing_until = clock_ms() + REPORTED_CLOSE_MS;
	}
}

void lock_owners_flush(const struct request *rq)
{
	const struct lock_owner_key key = request_lock_owner_key(rq);

	lock_owner_end(rq->s, &key);
	lock_owners_note_close(rq->s, rq->h.file, rq->h.b);
}

/* True if @o stands for another open file than the request's, which may be closed already. */
static bool is_closing(const struct lock_owner *o, const struct request *rq)
{
	return o->state == OWNER_ENDING || (o->file != rq->h.file && clock_ms() < o->closing_until);
}

/* The client's kernel reports the end of an open file only after close() has returned. */
bool lock_owners_has_closing(const struct request *rq)
{
	const struct lock_owner *o;

	LOCK_SCOPE(&rq->s->lock);
	for (o = rq->s->lock_owners; o; o = o->hh.next) {
		if (mfs_fh_equal(&o->key.node, &rq->h.node) && is_closing(o, rq))
			break;
	}
	return o != NULL;
}

/*
 * A new open file may have the same owner number as one that was just closed, so this waits for its
 * end.
 */
struct lock_owner *lock_owner_claim(const struct request *rq)
{
	const struct lock_owner_key key = request_lock_owner_key(rq);
	struct lock_owner *o;

	pthread_mutex_lock(&rq->s->lock);
	for (;;) {
		HASH_FIND(hh, rq->s->lock_owners, &key, sizeof(key), o);
		if (!o || !is_closing(o, rq))
			break;
		pthread_mutex_unlock(&rq->s->lock);
		usleep(1000);
		pthread_mutex_lock(&rq->s->lock);
	}
	if (o && o->file != rq->h.file) {
		o->file = rq->h.file;
		o->closing_until = 0;
	}
	if (o)
		o->refs++;
	pthread_mutex_unlock(&rq->s->lock);
	return o;
}

void lock_owners_free(struct session *s)
{
	struct lock_owner *o, *next;

	HASH_ITER (hh, s->lock_owners, o, next) {
		HASH_DEL(s->lock_owners, o);
		lock_owner_free(o);
	}
}

void lock_owners_each(struct session *s, void (*fn)(void *arg, const struct saved_lock_owner *o),
		      void *arg)
{
	for (const struct lock_owner *o = s->lock_owners; o; o = o->hh.next)
		fn(arg, &(struct saved_lock_owner){o->key.node, o->key.owner, o->file, o->fd,
						   o->shared});
}

int lock_owner_restore(struct session *s, const struct saved_lock_owner *saved)
{
	struct lock_owner *o = calloc(1, sizeof(*o));

	if (!o || !file_shares_take(0)) {
		free(o);
		fd_close(saved->fd);
		return -ENOMEM;
	}
	o->key = (struct lock_owner_key){.node = saved->node, .owner = saved->owner};
	o->fd = saved->fd;
	o->file = saved->file;
	o->shared = saved->shared;
	o->closed = true; /* perhaps: then no FLUSH follows its last unlock */
	o->writer = writer_new(s, WRITER_OF_LOCKS, o->fd, O_WRONLY);
	writer_note_lock(o->writer, o->fd);
	HASH_ADD(hh, s->lock_owners, key, sizeof(o->key), o);
	if (o->hh.tbl)
		return 0;
	lock_owner_free(o);
	return -ENOMEM;
}

/* ------------------------------------------------------------------ changes */

int lock_owner_fd(const struct lock_owner *o)
{
	return o->fd;
}

bool lock_owner_is_shared(const struct lock_owner *o)
{
	return o->shared;
}

void lock_owner_set_shared(struct lock_owner *o, bool shared)
{
	o->shared = shared;
}

bool lock_owner_is_lost(const struct lock_owner *o)
{
	return o->lost;
}

/*
 * True unless the file has no record locks. It tests through another descriptor, so the locks of
 * other owners count too.
 */
static bool may_have_locks(const struct lock_owner *o)
{
	_cleanup_fd_ int fd = reopen_fd(o->fd, O_RDONLY | O_NONBLOCK);
	struct flock fl = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	return fd < 0 || fcntl(fd, F_OFD_GETLK, &fl) < 0 || fl.l_type != F_UNLCK;
}

static void lock_owner_set_unlocked(struct session *s, struct lock_owner *o, bool unlocked)
{
	LOCK_SCOPE(&s->lock);
	o->unlocked = unlocked;
}

/*
 * Lets a closed owner end once it has no locks. The client's kernel releases a lock that was
 * granted after the last close(), and no FLUSH follows.
 */
void lock_owner_note_change(struct session *s, struct lock_owner *o, bool is_unlock)
{
	if (!is_unlock)
		lock_owner_set_unlocked(s, o, false);
	if (!is_unlock || !o->closed)
		return;
	/* Set the flag before the test, so that a lock granted meanwhile clears it. */
	lock_owner_set_unlocked(s, o, true);
	if (may_have_locks(o))
		lock_owner_set_unlocked(s, o, false);
}

int lock_owner_offer(struct session *s, struct lock_owner *o, struct mfs_ticket *ret)
{
	int r;

	o->shared = true;
	r = lock_offer_make(o->fd, &o->key.node, ret);
	LOCK_SCOPE(&s->lock);
	o->joined = *ret;
	return r;
}

int lock_owner_join(struct session *s, struct lock_owner *o, int offered,
		    const struct mfs_ticket *ticket)
{
	int r;

	/* The owner's read locks, which criu may have taken, are in the offered description too. */
	o->shared = true;
	r = dup3(offered, o->fd, O_CLOEXEC) < 0 ? -errno : 0;
	LOCK_SCOPE(&s->lock);
	o->unlocked = false;
	o->joined = *ticket;
	return r;
}

/* A description with many locks has a longer text. */
static bool holds_no_lock(const struct lock_owner *o)
{
	_cleanup_free_ char *info = NULL;
	char path[32];

	snprintf(path, sizeof(path), "../fdinfo/%d", o->fd);
	return file_read_at(AT_FDCWD, path, INFO_MAX, &info, NULL) >= 0 && !strstr(info, "\nlock:");
}

/* Each request that gets an owner after this look meets the transfer, and so takes no lock. */
bool lock_owners_end_idle(struct session *s, const struct mfs_fh *node)
{
	_cleanup_free_ struct lock_owner **idle = NULL;
	size_t count = 0, size = 0;
	bool are_all_idle = true;

	pthread_mutex_lock(&s->lock);
	for (struct lock_owner *o = s->lock_owners; o; o = o->hh.next) {
		if (o->lost || !mfs_fh_equal(&o->key.node, node))
			continue;
		if (o->refs)
			are_all_idle = false;
		else if (!o->shared && ARRAY_APPEND(idle, size, count, o) >= 0)
			o->refs++;
	}
	pthread_mutex_unlock(&s->lock);
	for (size_t i = 0; i < count; i++) {
		if (holds_no_lock(idle[i]))
			lock_owner_set_unlocked(s, idle[i], true);
		lock_owner_put(s, idle[i]);
	}
	return are_all_idle;
}

static void lose_joined(struct session *s, void *ticket)
{
	LOCK_SCOPE(&s->lock);
	for (struct lock_owner *o = s->lock_owners; o; o = o->hh.next) {
		if (memcmp(&o->joined, ticket, sizeof(o->joined)) != 0)
			continue;
		o->lost = true;
		if (s->conn)
			conn_shut(s->conn);
	}
}

void lock_owners_lose(const struct mfs_ticket *ticket)
{
	struct mfs_ticket wanted = *ticket;

	sessions_each(lose_joined, &wanted);
}

bool lock_owners_has_lost(struct session *s)
{
	const struct lock_owner *o;

	LOCK_SCOPE(&s->lock);
	for (o = s->lock_owners; o && !o->lost;)
		o = o->hh.next;
	return o != NULL;
}
