/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations for file locks. A flock is taken on the descriptor of the open file. A
 * record lock belongs to an owner (the processes that share a descriptor table) and an inode. Each
 * such pair (struct lock_owner) has its own descriptor here, whose open file description locks
 * represent the owner's locks.
 *
 * For a program's own open file description locks the owner is the open file, but the client's
 * kernel does not say so, and sends no FLUSH for it. An owner therefore also ends with the file
 * through which it locked last. A process has closed that file by then, and so holds no lock.
 *
 * During a move, both copies of a job hold one description (lock_offers.h). The end of such a file
 * or owner must not unlock it, but only close it.
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/locks/transfers.h"
#include "mfsfuse/server/sharing/writers.h"
#include "mfsfuse/server/upgrade/saved_sessions.h"

#define WAITING_MAX 400u /* well below the thread limit of a connection */
/*
 * Milliseconds for which the lock of an open file may outlive a close(): if the client has reported
 * a close, and if it has not.
 */
#define REPORTED_CLOSE_MS TEST_NUMBER("mfs/closed-ticks", 1000)
#define UNREPORTED_CLOSE_MS 20
#define CANCEL_TRIES 1000
#define TRANSFER_PAUSE_USEC 5000

struct lock_owner_key {
	struct mfs_fh node;
	uint64_t owner;
};

struct lock_owner {
	struct lock_owner_key key;
	int fd;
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

/* ------------------------------------------------------------------ owners */

/* Never call this with the session's lock: close() blocks on a file system whose server is down. */
static void lock_owner_free(struct lock_owner *o)
{
	FAIL_POINT("mfs/locks-end");
	lock_offer_withdraw(o->fd);
	writer_close(o->writer, o->fd);
	free(o);
}

static void lock_owner_put(struct session *s, struct lock_owner *o)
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

static struct lock_owner *lock_owner_find(struct session *s, const struct lock_owner_key *key)
{
	struct lock_owner *o = NULL;

	LOCK_SCOPE(&s->lock);
	HASH_FIND(hh, s->lock_owners, key, sizeof(*key), o);
	if (o)
		o->refs++;
	return o;
}

/* Takes ownership of @fd, which may be negative. */
static int lock_owner_new(struct session *s, const struct lock_owner_key *key,
			  const struct served_file *f, int fd, struct lock_owner **ret)
{
	struct lock_owner *o = calloc(1, sizeof(*o)), *other = NULL;
	bool added;

	if (!o || fd < 0) {
		free(o);
		fd_close(fd);
		return -ENOLCK;
	}
	o->key = *key;
	o->refs = 1;
	o->file = f->id;
	o->fd = fd;
	o->writer = writer_new(s, o->fd, O_WRONLY); /* lasts until the locks end */
	writer_note_lock(o->writer, o->fd);
	pthread_mutex_lock(&s->lock);
	HASH_FIND(hh, s->lock_owners, key, sizeof(*key), other);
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

/* has_closing_owner() sees only the table, so an owner loses its locks before it leaves that. */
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

/* True if @o stands for another open file than the request's, which may be closed already. */
static bool is_closing(const struct lock_owner *o, const struct request *rq)
{
	return o->state == OWNER_ENDING || (o->file != rq->h.file && clock_ms() < o->closing_until);
}

/* The client's kernel reports the end of an open file only after close() has returned. */
static bool has_closing_owner(const struct request *rq)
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
 * Like lock_owner_find(), for an owner that will take a lock through the request's file. A new open
 * file may have the same owner number as one that was just closed, so this waits for its end.
 */
static struct lock_owner *lock_owner_claim(const struct request *rq,
					   const struct lock_owner_key *key)
{
	struct lock_owner *o;

	pthread_mutex_lock(&rq->s->lock);
	for (;;) {
		HASH_FIND(hh, rq->s->lock_owners, key, sizeof(*key), o);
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

	if (!o) {
		fd_close(saved->fd);
		return -ENOMEM;
	}
	o->key = (struct lock_owner_key){.node = saved->node, .owner = saved->owner};
	o->fd = saved->fd;
	o->file = saved->file;
	o->shared = saved->shared;
	o->closed = true; /* perhaps: then no FLUSH follows its last unlock */
	o->writer = writer_new(s, o->fd, O_WRONLY);
	writer_note_lock(o->writer, o->fd);
	HASH_ADD(hh, s->lock_owners, key, sizeof(o->key), o);
	if (o->hh.tbl)
		return 0;
	lock_owner_free(o);
	return -ENOMEM;
}

/* ------------------------------------------------------------------ waiting */

static void on_wake_signal(int sig)
{
}

void lock_signal_init(void)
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

static int lock_wait_begin(struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	if (rq->cancelled)
		return -EINTR;
	if (rq->s->lock_waiters >= WAITING_MAX)
		return -ENOLCK;
	rq->s->lock_waiters++;
	rq->waiting = true;
	return 0;
}

static void lock_wait_end(struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	rq->s->lock_waiters--;
	rq->waiting = false;
}

static bool is_cancelled(struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	return rq->cancelled;
}

/* Waits for the record lock @fl or, if that is NULL, for the flock @op. */
static int wait_for_lock(struct request *rq, int fd, struct flock *fl, int op)
{
	int r = lock_wait_begin(rq);

	if (r < 0)
		return r;
	do {
		if (fl)
			r = fcntl(fd, F_OFD_SETLKW, fl) < 0 ? -errno : 0;
		else
			r = flock(fd, op) < 0 ? -errno : 0;
	} while (r == -EINTR && !is_cancelled(rq));
	lock_wait_end(rq);
	return r;
}

static int wait_for_transfer(struct request *rq, int fd, const struct flock *wanted)
{
	int r;

	if (!lock_transfers_cover(fd, wanted))
		return 0;
	r = lock_wait_begin(rq);
	if (r < 0)
		return r;
	while (r == 0 && lock_transfers_cover(fd, wanted)) {
		usleep(TRANSFER_PAUSE_USEC);
		r = is_cancelled(rq) ? -EINTR : 0;
	}
	lock_wait_end(rq);
	return r;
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

/* ------------------------------------------------------------------ record locks */

static int parse_record_lock(const struct request *rq, struct flock *ret)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	struct mfs_lock l;

	mfs_get_lock(&in, &l);
	if (in.failed || l.start > INT64_MAX || l.len > INT64_MAX - l.start)
		return -EINVAL;
	if (l.type != F_RDLCK && l.type != F_WRLCK && l.type != F_UNLCK)
		return -EINVAL;
	*ret = (struct flock){
		.l_type = (short)l.type,
		.l_whence = SEEK_SET,
		.l_start = (off_t)l.start,
		.l_len = (off_t)l.len,
	};
	return 0;
}

static struct lock_owner_key request_lock_owner_key(const struct request *rq)
{
	return (struct lock_owner_key){.node = rq->h.node, .owner = rq->h.a};
}

/* Finds the request's open file, which must belong to the request's inode. */
static int get_file_to_lock(struct request *rq, struct file_ref *file)
{
	int r;

	file->s = rq->s;
	r = served_file_get(rq->s, rq->h.file, &file->f);
	if (r == 0 && !mfs_fh_equal(&file->f->node, &rq->h.node))
		r = -EBADF;
	return r;
}

/*
 * Runs F_OFD_GETLK or F_OFD_SETLK. After a conflict it tries again for a while if the lock may be
 * that of a closed file.
 */
static int record_try(const struct request *rq, int fd, int command, struct flock *fl)
{
	const int64_t end = clock_ms() + REPORTED_CLOSE_MS;
	const struct flock wanted = *fl;

	for (;; usleep(1000)) {
		const bool may_end = has_closing_owner(rq) && clock_ms() < end;
		const int r = fcntl(fd, command, fl) < 0 ? -errno : 0;
		const bool conflicts = command == F_OFD_GETLK ? r == 0 && fl->l_type != F_UNLCK
							      : r == -EAGAIN || r == -EACCES;

		if (!conflicts || !may_end)
			return r;
		*fl = wanted;
	}
}

int op_getlk(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	const struct lock_owner_key key = request_lock_owner_key(rq);
	struct lock_owner *o;
	struct mfs_lock l;
	struct flock fl;
	int r;

	r = parse_record_lock(rq, &fl);
	if (r == 0)
		r = get_file_to_lock(rq, &file);
	if (r == 0)
		r = wait_for_transfer(rq, file.f->fd, NULL);
	if (r < 0)
		return r;
	o = lock_owner_find(rq->s, &key);
	r = record_try(rq, o ? o->fd : file.f->fd, F_OFD_GETLK, &fl);
	if (o)
		lock_owner_put(rq->s, o);
	if (r < 0)
		return r;
	l.type = (uint32_t)fl.l_type;
	l.start = (uint64_t)fl.l_start;
	l.len = (uint64_t)fl.l_len;
	l.pid = fl.l_pid > 0 ? (uint32_t)fl.l_pid : 0;
	mfs_put_lock(&rp->out, &l);
	return 0;
}

static int record_lock(struct request *rq, int fd, struct flock *fl)
{
	int r;

	if (!rq->h.b)
		return record_try(rq, fd, F_OFD_SETLK, fl);
	r = fcntl(fd, F_OFD_SETLK, fl) < 0 ? -errno : 0;
	return r == -EAGAIN || r == -EACCES ? wait_for_lock(rq, fd, fl, 0) : r;
}

/*
 * Finds or creates the request's lock owner. Creating one needs an open file, but unlocking must
 * work without. Returns 0, a negative errno, or 1 if there is nothing to unlock.
 */
static int lock_owner_get(struct request *rq, bool unlock, struct lock_owner **ret)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	const struct lock_owner_key key = request_lock_owner_key(rq);
	int fd, r;

	*ret = unlock ? lock_owner_find(rq->s, &key) : lock_owner_claim(rq, &key);
	if (*ret)
		return 0;
	if (unlock)
		return 1;
	r = get_file_to_lock(rq, &file);
	if (r < 0)
		return r;
	/*
	 * Open for reading and writing, so that both lock types work whichever file of the owner
	 * comes first.
	 */
	fd = reopen_fd(file.f->fd, O_RDWR);
	if (fd < 0)
		fd = reopen_fd(file.f->fd, file.f->flags & O_ACCMODE);
	return lock_owner_new(rq->s, &key, file.f, fd, ret);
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
static void lock_owner_after_unlock(struct session *s, struct lock_owner *o)
{
	if (!o->closed)
		return;
	/* Set the flag before the test, so that a lock granted meanwhile clears it. */
	lock_owner_set_unlocked(s, o, true);
	if (may_have_locks(o))
		lock_owner_set_unlocked(s, o, false);
}

/* A frozen copy must not bring back a lock that the running one has released. */
static bool is_needless_retake(const struct request *rq, const struct lock_owner *o)
{
	return o->shared && rq->h.flags & MFS_FLAG_RETAKE;
}

int op_setlk(struct request *rq, struct reply *rp)
{
	struct lock_owner *o;
	struct flock fl;
	int r;

	r = parse_record_lock(rq, &fl);
	if (r == 0)
		r = lock_owner_get(rq, fl.l_type == F_UNLCK, &o);
	if (r != 0)
		return r < 0 ? r : 0;
	if (!is_needless_retake(rq, o))
		r = wait_for_transfer(rq, o->fd, &fl);
	if (o->lost && fl.l_type != F_UNLCK)
		r = -EIO;
	/* Only the copy that runs can wait, so the locks are its own from now on. */
	if (r == 0 && rq->h.b)
		o->shared = false;
	if (r == 0 && !is_needless_retake(rq, o))
		r = record_lock(rq, o->fd, &fl);
	if (r == 0 && fl.l_type == F_UNLCK)
		lock_owner_after_unlock(rq->s, o);
	else if (r == 0)
		lock_owner_set_unlocked(rq->s, o, false);
	lock_owner_put(rq->s, o);
	if (r == 0)
		deleg_end_unleased(rq->s, &rq->h.node);
	return r;
}

/* POSIX: closing any descriptor of a file ends all of the process's locks on it. */
int op_flush(struct request *rq, struct reply *rp)
{
	const struct lock_owner_key key = request_lock_owner_key(rq);
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};
	const int r =
		served_file_get(rq->s, rq->h.file, &file.f) < 0 ? 0 : served_file_flush(file.f);

	lock_owner_end(rq->s, &key);
	lock_owners_note_close(rq->s, rq->h.file, rq->h.b);
	return r;
}

/* ------------------------------------------------------------------ flock */

/* True if the client holds a flock through another open file of this inode. */
static bool is_locked_by_client(struct session *s, const struct served_file *own)
{
	struct served_file *f, *next;
	bool locked = false;

	LOCK_SCOPE(&s->lock);
	HASH_ITER (hh, s->files, f, next)
		locked = locked || (f != own && f->flocked && mfs_fh_equal(&f->node, &own->node));
	return locked;
}

/*
 * Retries a non-blocking flock for up to @ticks milliseconds. The holder may already have closed
 * its file: the kernel tells the client only after close() has returned.
 */
static int flock_retry(struct session *s, const struct served_file *f, int op, unsigned int ticks)
{
	int r = -EAGAIN;

	for (unsigned int i = 0; r == -EAGAIN && i < ticks && is_locked_by_client(s, f); i++) {
		usleep(1000);
		r = flock(f->flock_fd, op | LOCK_NB) < 0 ? -errno : 0;
	}
	/* The lock may have been released between the last attempt and the check. */
	return r == -EAGAIN && flock(f->flock_fd, op | LOCK_NB) == 0 ? 0 : r;
}

int op_flock(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};
	int op, r;

	if (rq->h.a != LOCK_SH && rq->h.a != LOCK_EX && rq->h.a != LOCK_UN)
		return -EINVAL;
	op = (int)rq->h.a;
	r = served_file_get(rq->s, rq->h.file, &file.f);
	if (r < 0)
		return r;
	if (file.f->flock_shared && rq->h.flags & MFS_FLAG_RETAKE)
		return 0; /* see is_needless_retake() */
	r = wait_for_transfer(rq, file.f->fd, NULL);
	if (r < 0)
		return r;
	r = flock(file.f->flock_fd, op | LOCK_NB) < 0 ? -errno : 0;
	if (r == -EAGAIN)
		r = rq->h.b ? wait_for_lock(rq, file.f->flock_fd, NULL, op)
			    : flock_retry(rq->s, file.f, op,
					  rq->h.c ? REPORTED_CLOSE_MS : UNREPORTED_CLOSE_MS);
	if (r == 0)
		file.f->flocked = op != LOCK_UN;
	if (r == 0 && op != LOCK_UN)
		writer_note_lock(file.f->writer, file.f->fd);
	if (r == 0)
		deleg_end_unleased(rq->s, &file.f->node);
	return r;
}

/* ------------------------------------------------------------------ moves */

/* See lock_offer_make(). */
static int companion(const struct served_file *f)
{
	return f->flocked && f->flock_fd == f->fd ? -1 : f->fd;
}

int op_offer_locks(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	const struct lock_owner_key key = request_lock_owner_key(rq);
	struct mfs_ticket ticket = {0};
	struct lock_owner *o;
	int r = rq->h.uid ? -EPERM : get_file_to_lock(rq, &file);

	if (r < 0)
		return r;
	file.f->was_offered = true;
	if (rq->h.b == MFS_HOLDER_FILE) {
		if (!file.f->flocked)
			return -ENOLCK;
		file.f->flock_shared = true;
		r = lock_offer_make(file.f->flock_fd, companion(file.f), &ticket);
	} else if (rq->h.b == MFS_HOLDER_OWNER) {
		o = lock_owner_find(rq->s, &key);
		if (!o)
			return -ENOLCK;
		o->shared = true;
		r = lock_offer_make(o->fd, companion(file.f), &ticket);
		lock_owner_put(rq->s, o);
	}
	pack_raw(&rp->out, &ticket, sizeof(ticket));
	return r;
}

static int join_flock(struct served_file *f, int offered)
{
	const int fd = fcntl(offered, F_DUPFD_CLOEXEC, 0);
	int own = f->fd;

	if (fd < 0)
		return -errno;
	f->flock_shared = f->flocked = true;
	/* A resent request finds that the file has joined already. */
	if (!atomic_compare_exchange_strong(&f->flock_fd, &own, fd))
		fd_close(fd);
	writer_note_lock(f->writer, f->fd);
	return 0;
}

static int join_owner(struct request *rq, const struct served_file *f, int offered,
		      const struct mfs_ticket *ticket)
{
	const struct lock_owner_key key = request_lock_owner_key(rq);
	struct lock_owner *o = lock_owner_claim(rq, &key);
	int r = o ? 0 : lock_owner_new(rq->s, &key, f, fcntl(offered, F_DUPFD_CLOEXEC, 0), &o);

	if (r < 0)
		return r;
	/* The owner's read locks, which criu may have taken, are in the offered description too. */
	o->shared = true;
	r = dup3(offered, o->fd, O_CLOEXEC) < 0 ? -errno : 0;
	pthread_mutex_lock(&rq->s->lock);
	o->unlocked = false;
	o->joined = *ticket;
	pthread_mutex_unlock(&rq->s->lock);
	lock_owner_put(rq->s, o);
	return r;
}

int op_join_locks(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	_cleanup_fd_ int offered = -1;
	struct mfs_ticket ticket;
	const int r = rq->h.uid ? -EPERM : get_file_to_lock(rq, &file);

	if (r < 0)
		return r;
	if (rq->h.len != sizeof(ticket) ||
	    (rq->h.b != MFS_HOLDER_FILE && rq->h.b != MFS_HOLDER_OWNER))
		return -EINVAL;
	memcpy(&ticket, rq->body, sizeof(ticket));
	offered = lock_offer_take(&ticket, file.f->fd);
	if (offered < 0)
		return offered;
	return rq->h.b == MFS_HOLDER_FILE ? join_flock(file.f, offered)
					  : join_owner(rq, file.f, offered, &ticket);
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
