/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations for file locks. A flock is taken on the descriptor of the open file, a
 * record lock on that of its owner (locks/owners.h).
 *
 * During a move, both copies of a job hold one description (locks/offers.h). The end of such a file
 * must not unlock it, but only close it.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/locks/owners.h"
#include "mfsfuse/server/locks/transfers.h"
#include "mfsfuse/server/ops/handlers.h"

/* Like REPORTED_CLOSE_MS, for a close() that the client has not reported. */
#define UNREPORTED_CLOSE_MS 20
#define TRANSFER_PAUSE_USEC 5000

/* ------------------------------------------------------------------ waiting */

/*
 * Waits for the record lock @fl or, if that is NULL, for the flock @op. Returns -ERESTART if a
 * transfer has ended the wait for a record lock.
 */
static int wait_for_lock(struct request *rq, int fd, struct flock *fl, int op)
{
	int r = request_wait_begin(rq);

	if (r < 0)
		return r;
	do {
		if (fl)
			r = fcntl(fd, F_OFD_SETLKW, fl) < 0 ? -errno : 0;
		else
			r = flock(fd, op) < 0 ? -errno : 0;
		if (r == -EINTR && fl && lock_transfers_cover(fd, fl))
			r = -ERESTART;
	} while (r == -EINTR && !request_is_cancelled(rq));
	request_wait_end(rq);
	return r;
}

static int wait_for_transfer(struct request *rq, int fd, const struct flock *wanted)
{
	int r;

	if (!lock_transfers_cover(fd, wanted))
		return 0;
	r = request_wait_begin(rq);
	if (r < 0)
		return r;
	while (r == 0 && lock_transfers_cover(fd, wanted)) {
		usleep(TRANSFER_PAUSE_USEC);
		r = request_is_cancelled(rq) ? -EINTR : 0;
	}
	request_wait_end(rq);
	return r;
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
		const bool may_end = lock_owners_has_closing(rq) && clock_ms() < end;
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
	o = lock_owner_find(rq);
	r = record_try(rq, o ? lock_owner_fd(o) : file.f->fd, F_OFD_GETLK, &fl);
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
	int fd, r;

	*ret = unlock ? lock_owner_find(rq) : lock_owner_claim(rq);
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
	return lock_owner_new(rq, fd, ret);
}

/* A frozen copy must not bring back a lock that the running one has released. */
static bool is_needless_retake(const struct request *rq, const struct lock_owner *o)
{
	return lock_owner_is_shared(o) && rq->h.flags & MFS_FLAG_RETAKE;
}

/* Returns -ERESTART if a transfer is in the way, and then the file with O_PATH in *@ret_file. */
static int try_setlk(struct request *rq, struct flock *fl, int *ret_file)
{
	struct lock_owner *o;
	int r = lock_owner_get(rq, fl->l_type == F_UNLCK, &o);

	if (r != 0)
		return r < 0 ? r : 0;
	if (!is_needless_retake(rq, o) && lock_transfers_cover(lock_owner_fd(o), fl))
		r = -ERESTART;
	if (lock_owner_is_lost(o) && fl->l_type != F_UNLCK)
		r = -EIO;
	/* Only the copy that runs can wait, so the locks are its own from now on. */
	if (r == 0 && rq->h.b)
		lock_owner_set_shared(o, false);
	if (r == 0 && !is_needless_retake(rq, o))
		r = record_lock(rq, lock_owner_fd(o), fl);
	if (r == 0)
		lock_owner_note_change(rq->s, o, fl->l_type == F_UNLCK);
	if (r == -ERESTART)
		*ret_file = reopen_fd(lock_owner_fd(o), O_PATH);
	lock_owner_put(rq->s, o);
	if (r == 0)
		deleg_end_unleased(rq->s, &rq->h.node);
	return r;
}

/* It waits for a transfer without its owner, whose description would count as an open file. */
int op_setlk(struct request *rq, struct reply *rp)
{
	struct flock fl;
	int r = parse_record_lock(rq, &fl);

	while (r == 0) {
		_cleanup_fd_ int file = -1;

		r = try_setlk(rq, &fl, &file);
		if (r != -ERESTART)
			break;
		r = file < 0 ? -ENOLCK : wait_for_transfer(rq, file, &fl);
	}
	return r;
}

/* POSIX: closing any descriptor of a file ends all of the process's locks on it. */
int op_flush(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};
	const int r =
		served_file_get(rq->s, rq->h.file, &file.f) < 0 ? 0 : served_file_flush(file.f);

	lock_owners_flush(rq);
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

int op_offer_locks(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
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
		r = lock_offer_make(file.f->flock_fd, &rq->h.node, &ticket);
	} else if (rq->h.b == MFS_HOLDER_OWNER) {
		o = lock_owner_find(rq);
		if (!o)
			return -ENOLCK;
		r = lock_owner_offer(rq->s, o, &ticket);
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

static int join_owner(struct request *rq, int offered, const struct mfs_ticket *ticket)
{
	struct lock_owner *o = lock_owner_claim(rq);
	int r = o ? 0 : lock_owner_new(rq, fcntl(offered, F_DUPFD_CLOEXEC, 0), &o);

	if (r < 0)
		return r;
	r = lock_owner_join(rq->s, o, offered, ticket);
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
					  : join_owner(rq, offered, &ticket);
}
