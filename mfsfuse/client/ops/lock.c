/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations of mosix-mfs on locks, and flush. The server holds all locks, so they exclude
 * processes on every node, including the file's own. A lock that is granted after its caller
 * stopped waiting is undone. Mapped pages are written back before an exclusive lock is released
 * (ops/shared_pages.h), and a job's output arrives before any lock is (dispatch/output_barrier.h).
 */
#include "mfsfuse/client/ops/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/user_shares.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/output_barrier.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/lock_table.h"
#include "mfsfuse/client/inodes/write_errors.h"
#include "mfsfuse/client/ops/early_writes.h"
#include "mfsfuse/client/ops/ioctl.h"
#include "mfsfuse/client/ops/shared_pages.h"

static struct call *lock_call(fuse_req_t req, enum mfs_op op, const struct fuse_file_info *fi)
{
	struct call *c = call_new_file(req, op, fi, 64);

	if (!c)
		return NULL;
	/* The server opens the file again for a lock, and root may have no access to it there. */
	c->h.uid = c->file->uid;
	c->h.gid = c->file->gid;
	c->h.a = fi->lock_owner;
	c->changes_locks = true;
	return c;
}

static void put_lock(struct call *c, const struct flock *l)
{
	mfs_put_lock(&c->out, &(struct mfs_lock){
				      .type = (uint32_t)l->l_type,
				      .pid = (uint32_t)l->l_pid,
				      .start = (uint64_t)l->l_start,
				      .len = (uint64_t)l->l_len,
			      });
}

/* Returns the lock that the call requested. */
static struct mfs_lock requested_lock(const struct call *c)
{
	struct unpacker in = {.data = c->frame.bytes + MFS_HDR_SIZE, .len = c->h.len};
	struct mfs_lock l;

	mfs_get_lock(&in, &l);
	return l;
}

/*
 * Returns the process on this node that holds the lock @l, or 0. The server knows only the PIDs of
 * its own node's programs, which would name other processes here.
 */
static pid_t find_holder(const struct call *c, const struct mfs_lock *l)
{
	uint32_t pid;

	pthread_mutex_lock(&c->peer->lock);
	pid = c->peer->self ? l->pid : 0;
	if (!pid)
		pid = lock_table_holder(c->inode, c->h.a, l->type,
					MAX(l->start, requested_lock(c).start));
	pthread_mutex_unlock(&c->peer->lock);
	return (pid_t)pid;
}

static void done_getlk(struct call *c, struct result *r)
{
	struct mfs_lock l;

	if (r->err == 0) {
		mfs_get_lock(&r->in, &l);
		if (r->in.failed)
			r->err = EIO;
	}
	if (r->err || !c->req) {
		done_err(c, r);
		return;
	}
	fuse_reply_lock(c->req, &(struct flock){
					.l_type = (short)l.type,
					.l_whence = SEEK_SET,
					.l_start = (off_t)l.start,
					.l_len = (off_t)l.len,
					.l_pid = find_holder(c, &l),
				});
}

void client_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock)
{
	struct call *c;

	if (answer_lock_probe(req, fi, lock))
		return;
	c = lock_call(req, MFS_OP_GETLK, fi);
	if (!c)
		return;
	put_lock(c, lock);
	local_call(c, done_getlk);
}

/* Creates a call that resets the server's locks to those that the owner believes it holds. */
static struct call *undo_call(const struct call *c)
{
	struct call *u = call_new(NULL, (enum mfs_op)c->h.op, c->inode, 64);

	if (u) {
		u->h.file = c->h.file;
		u->h.a = c->h.a;
		u->changes_locks = u->is_undo = u->must_arrive = true;
	}
	return u;
}

static void undo_flock(struct call *c)
{
	struct call *u = undo_call(c);
	struct file *f;

	if (!u)
		return;
	pthread_mutex_lock(&c->peer->lock);
	f = file_find(c->peer, c->h.file);
	u->h.a = f && f->rec->flock ? (uint64_t)f->rec->flock : LOCK_UN;
	pthread_mutex_unlock(&c->peer->lock);
	call_send(u, done_err);
}

/* Undoes a record lock that was granted after its caller stopped waiting. */
static void undo_record_lock(struct call *c)
{
	const struct mfs_lock l = requested_lock(c);
	const uint64_t all = l.len ? l.start + l.len : UINT64_MAX;

	for (uint64_t start = l.start, end; start < all; start = end) {
		struct call *u = undo_call(c);
		uint32_t type;

		if (!u)
			return;
		end = all;
		pthread_mutex_lock(&c->peer->lock);
		type = lock_table_type(c->inode, c->h.a, start, &end);
		pthread_mutex_unlock(&c->peer->lock);
		mfs_put_lock(&u->out, &(struct mfs_lock){
					      .type = type,
					      .start = start,
					      .len = end == UINT64_MAX ? 0 : end - start,
				      });
		call_send(u, done_err);
	}
}

/*
 * Records the result of a lock call. The file may be closed by now if the caller stopped waiting.
 */
static void remember_lock(struct call *c)
{
	struct peer *p = c->peer;
	struct file *f;

	LOCK_SCOPE(&p->lock);
	f = file_find(p, c->h.file);
	if (f && c->h.op == MFS_OP_FLOCK) {
		f->rec->flock = c->h.a == LOCK_UN ? 0 : (int)c->h.a;
	} else if (f) {
		const struct mfs_lock l = requested_lock(c);

		lock_table_set(f, c->h.a, &l);
	}
}

static bool is_unlock(const struct call *c)
{
	return c->h.op == MFS_OP_FLOCK ? c->h.a == LOCK_UN : requested_lock(c).type == F_UNLCK;
}

static void done_lock(struct call *c, struct result *r)
{
	if (r->err == 0 && !c->req && !is_unlock(c)) {
		if (c->h.op == MFS_OP_FLOCK)
			undo_flock(c);
		else
			undo_record_lock(c);
		return;
	}
	if (r->err == 0) {
		/* Count it again: a flush may have marked the inode as free of locks meanwhile. */
		inode_lock_taken(c->inode);
		remember_lock(c);
	}
	if (r->err == 0 && !is_unlock(c))
		pages_drop_and_answer(c->inode, c->req);
	else
		done_err(c, r);
}

static void send_lock(void *call)
{
	local_call(call, done_lock);
}

/* Mapped pages must reach the server before another node gets the lock. */
static void send_after_pages(void *call)
{
	const struct call *c = call;

	pages_drop(c->inode, send_lock, call);
}

static void lock_or_unlock(struct call *c, bool exclusive)
{
	const struct file *f = c->file;
	bool was_exclusive, releases;

	pthread_mutex_lock(&c->peer->lock);
	was_exclusive = c->h.op == MFS_OP_FLOCK ? f->rec->flock == LOCK_EX
						: lock_table_has_exclusive(f, c->h.a);
	/* A shared flock is released on its way to an exclusive one. */
	releases = c->h.op == MFS_OP_FLOCK ? f->rec->flock && f->rec->flock != (int)c->h.a
					   : is_unlock(c);
	pthread_mutex_unlock(&c->peer->lock);
	if (was_exclusive && !exclusive)
		output_barrier_hold_unlock(c->pid, f->uid, send_after_pages, c);
	else if (releases)
		output_barrier_hold_unlock(c->pid, f->uid, send_lock, c);
	else
		send_lock(c);
}

/* An unlock in the middle of a range needs a record too, but gets more room. */
static bool has_room_for(const struct file *f, const struct flock *lock)
{
	if (lock->l_type != F_UNLCK)
		return !share_is_used_up(SHARE_OF_LOCKS, f->uid, 1);
	return !lock->l_start || !lock->l_len || !share_is_used_up(SHARE_OF_LOCKS, f->uid, 2);
}

void client_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
		  int sleep)
{
	const struct file *f = file_of(fi);
	struct call *c;

	if (answer_lock_marker(req, fi, lock))
		return;
	if (f && !has_room_for(f, lock)) {
		fuse_reply_err(req, ENOLCK);
		return;
	}
	c = lock_call(req, MFS_OP_SETLK, fi);
	if (!c)
		return;
	if (lock->l_type != F_UNLCK)
		inode_lock_taken(c->inode);
	put_lock(c, lock);
	c->h.b = c->waits_for_lock = sleep != 0;
	lock_or_unlock(c, lock->l_type == F_WRLCK);
}

/*
 * Returns true if another file with a flock on the inode may be closing. The kernel sends the
 * release only after close() has returned.
 */
static bool is_being_closed(const struct file *f)
{
	const struct file *other;
	bool is;

	LOCK_SCOPE(&f->peer->lock);
	is = f->inode->flocks_closing > 0;
	for (other = f->inode->files; other && !is; other = other->next)
		is = other != f && other->rec->flock && other->flushed;
	return is;
}

void client_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op)
{
	struct call *c = lock_call(req, MFS_OP_FLOCK, fi);

	if (!c)
		return;
	closes_expect(c->file);
	c->h.a = (uint64_t)(op & ~LOCK_NB);
	c->h.b = c->waits_for_lock = !(op & LOCK_NB) && op != LOCK_UN;
	c->h.c = op & LOCK_NB && is_being_closed(c->file);
	lock_or_unlock(c, c->h.a == LOCK_EX);
}

/* ------------------------------------------------------------------ closing */

/* Returns true if a local process holds or waits for a record lock on @i. Needs the peer's lock. */
static bool has_locks(struct peer *p, const struct inode *i)
{
	const struct call *c;
	const struct file *f;

	for (c = p->calls; c; c = c->hh.next) {
		if (c->inode == i && c->h.op == MFS_OP_SETLK)
			return true;
	}
	for (f = i->files; f; f = f->next) {
		if (f->locks)
			return true;
	}
	return false;
}

/* If no locks remain, closes need not reach the server until the next lock is taken. */
static void done_flush(struct call *c, struct result *r)
{
	struct peer *p = c->peer;
	bool over;

	pthread_mutex_lock(&p->lock);
	over = !r->err && !has_locks(p, c->inode);
	pthread_mutex_unlock(&p->lock);
	if (over)
		inode_locks_over(c->inode, (unsigned int)c->off);
	if (r->err && r->h)
		write_error_at_close(c, r->err);
	if (!r->err && c->req)
		r->err = write_error_peek(c->file);
	done_err(c, r);
}

/*
 * Returns true if the server may hold record locks of @owner that no call in flight releases. Needs
 * the peer's lock.
 */
static bool may_have_locks(const struct inode *i, uint64_t owner)
{
	uint64_t end = UINT64_MAX;
	const struct call *c;
	bool may = false;

	for (c = i->peer->calls; c; c = c->hh.next) {
		if (c->inode == i && c->h.a == owner &&
		    (c->h.op == MFS_OP_SETLK || c->h.op == MFS_OP_FLUSH))
			may = c->h.op == MFS_OP_SETLK;
	}
	return may || lock_table_type(i, owner, 0, &end) != F_UNLCK || end != UINT64_MAX;
}

static bool may_fail_at_close(const struct file *f)
{
	return (f->flags & O_ACCMODE) != O_RDONLY &&
	       inode_attr(f->inode).flags & MFS_ATTR_LATE_ERRORS;
}

static bool is_written_program(const struct file *f)
{
	return (f->flags & O_ACCMODE) != O_RDONLY && inode_attr(f->inode).mode & 0111;
}

static void flush_file(fuse_req_t req, struct file *f, uint64_t owner)
{
	struct call *c;
	bool keeps_locks;

	pthread_mutex_lock(&f->peer->lock);
	f->flushed = true;
	keeps_locks = f->rec->flock;
	pthread_mutex_unlock(&f->peer->lock);
	if (keeps_locks || is_written_program(f))
		closes_expect(f);
	/* A close must reach the server only if it may release record locks, or fail there. */
	if (!f->inode->locks && !may_fail_at_close(f)) {
		early_writes_flush(req, f);
		return;
	}
	c = call_new(req, MFS_OP_FLUSH, f->inode, 0);
	if (!c)
		return;
	call_set_file(c, f);
	c->off = f->inode->locks;
	c->h.a = owner;
	c->changes_locks = true;
	pthread_mutex_lock(&f->peer->lock);
	c->must_arrive = may_have_locks(f->inode, owner);
	lock_table_drop_owner(f, owner);
	c->h.b = lock_table_file_owner(f, c->pid);
	keeps_locks = f->locks;
	pthread_mutex_unlock(&f->peer->lock);
	if (keeps_locks)
		closes_expect(f);
	call_send(c, done_flush);
}

struct flush {
	fuse_req_t req;
	struct file *file;
	uint64_t owner;
};

static void resume_flush(void *arg)
{
	_cleanup_free_ struct flush *held = arg;

	flush_file(held->req, held->file, held->owner);
}

/* Only the kernel knows whether this is the last close, which ends the locks of the open file. */
static bool may_unlock_at_close(const struct file *f, uint64_t owner)
{
	LOCK_SCOPE(&f->peer->lock);
	return f->rec->flock || f->locks || (f->inode->locks && may_have_locks(f->inode, owner));
}

void client_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct file *f = file_of(fi);
	struct flush *held;

	if (!f) {
		fuse_reply_err(req, 0);
		return;
	}
	held = may_unlock_at_close(f, fi->lock_owner) ? malloc(sizeof(*held)) : NULL;
	if (!held) {
		flush_file(req, f, fi->lock_owner);
		return;
	}
	*held = (struct flush){req, f, fi->lock_owner};
	output_barrier_hold_unlock(fuse_req_ctx(req)->pid, f->uid, resume_flush, held);
}
