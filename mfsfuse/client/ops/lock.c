/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations on locks. All of them are held by the server, so that they exclude processes of
 * every node, those at home included.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/shared_pages.h"
#include "mfsfuse/client/lock_table.h"

static struct call *lock_call(fuse_req_t req, enum mfs_op op, const struct fuse_file_info *fi)
{
	struct call *c = call_new_file(req, op, fi, 64);

	if (!c)
		return NULL;
	c->h.a = fi->lock_owner;
	c->of_locks = true;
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

static void done_getlk(struct call *c, struct result *r)
{
	struct mfs_lock l;

	if (r->err == 0) {
		mfs_get_lock(&r->in, &l);
		if (r->in.bad)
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
					.l_pid = (pid_t)l.pid,
				});
}

void cli_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock)
{
	struct call *c = lock_call(req, MFS_OP_GETLK, fi);

	(void)ino;
	if (!c)
		return;
	put_lock(c, lock);
	local_call(c, done_getlk);
}

/* What the call asked for. */
static struct mfs_lock asked_for(const struct call *c)
{
	struct mfs_in in = {.buf = c->msg + MFS_HDR_SIZE, .len = c->h.len};
	struct mfs_lock l;

	mfs_get_lock(&in, &l);
	return l;
}

/* The locks of one owner, or for flock of one open file. */
static bool are_same_locks(const struct call *a, const struct call *b)
{
	const bool is_flock = a->h.op == MFS_OP_FLOCK;

	if (!a->of_locks || !b->of_locks || is_flock != (b->h.op == MFS_OP_FLOCK))
		return false;
	return is_flock ? a->h.file == b->h.file : a->inode == b->inode && a->h.a == b->h.a;
}

bool lock_must_wait(const struct peer *p, const struct call *c)
{
	const struct call *other;
	bool older = true;

	if (!c->of_locks || c->undoes)
		return false;
	for (other = p->calls; other; other = other->hh.next) {
		if (other == c)
			older = false;
		else if (!other->req && (older || !other->behind) && are_same_locks(other, c))
			return true;
	}
	return false;
}

/* What has to be sent so that the server has the locks again that the owner believes to hold. */
static struct call *undo_call(const struct call *c)
{
	struct call *u = call_new(NULL, (enum mfs_op)c->h.op, c->inode, 64);

	if (u) {
		u->h.file = c->h.file;
		u->h.a = c->h.a;
		u->of_locks = u->undoes = u->must_arrive = true;
	}
	return u;
}

static void give_flock_back(struct call *c)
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

/* Nobody waited any more when the lock was granted. */
static void give_back(struct call *c)
{
	const struct mfs_lock l = asked_for(c);
	const uint64_t all = l.len ? l.start + l.len : UINT64_MAX;

	for (uint64_t start = l.start, end; start < all; start = end) {
		struct call *u = undo_call(c);
		uint32_t type;

		if (!u)
			return;
		end = all;
		pthread_mutex_lock(&c->peer->lock);
		type = held_type(c->inode, c->h.a, start, &end);
		pthread_mutex_unlock(&c->peer->lock);
		mfs_put_lock(&u->out, &(struct mfs_lock){
					      .type = type,
					      .start = start,
					      .len = end == UINT64_MAX ? 0 : end - start,
				      });
		call_send(u, done_err);
	}
}

/* The file may be closed by now if nobody waited. */
static void note(struct call *c)
{
	struct peer *p = c->peer;
	struct file *f;

	pthread_mutex_lock(&p->lock);
	f = file_find(p, c->h.file);
	if (f && c->h.op == MFS_OP_FLOCK) {
		f->rec->flock = c->h.a == LOCK_UN ? 0 : (int)c->h.a;
	} else if (f) {
		const struct mfs_lock l = asked_for(c);

		held_set(f, c->h.a, &l);
	}
	pthread_mutex_unlock(&p->lock);
}

static bool is_unlock(const struct call *c)
{
	return c->h.op == MFS_OP_FLOCK ? c->h.a == LOCK_UN : asked_for(c).type == F_UNLCK;
}

static void answer_granted(void *req)
{
	fuse_reply_err(req, 0);
}

static void done_lock(struct call *c, struct result *r)
{
	if (r->err == 0 && !c->req && !is_unlock(c)) {
		if (c->h.op == MFS_OP_FLOCK)
			give_flock_back(c);
		else
			give_back(c);
		return;
	}
	if (r->err == 0) {
		/* Once more: it may have been thought that there are none. */
		inode_lock_taken(c->inode);
		note(c);
	}
	if (r->err == 0 && !is_unlock(c))
		pages_drop(c->inode, answer_granted, c->req);
	else
		done_err(c, r);
}

static void send_lock(void *call)
{
	local_call(call, done_lock);
}

/* What was written to mappings under an exclusive lock must be at the server before another node
 * gets the lock: when it is given up, or becomes a shared one. */
static void lock_or_unlock(struct call *c, bool exclusive)
{
	const struct file *f = c->file;
	bool was_alone;

	pthread_mutex_lock(&c->peer->lock);
	was_alone = c->h.op == MFS_OP_FLOCK ? f->rec->flock == LOCK_EX : held_alone(f, c->h.a);
	pthread_mutex_unlock(&c->peer->lock);
	if (exclusive || !was_alone)
		send_lock(c);
	else
		pages_drop(c->inode, send_lock, c);
}

void cli_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
	       int sleep)
{
	struct call *c = lock_call(req, MFS_OP_SETLK, fi);

	(void)ino;
	if (!c)
		return;
	if (lock->l_type != F_UNLCK)
		inode_lock_taken(c->inode);
	put_lock(c, lock);
	c->h.b = c->is_lock = sleep != 0;
	lock_or_unlock(c, lock->l_type == F_WRLCK);
}

/* The kernel tells us that a file is closed for good later than it returns from close(). */
static bool is_being_closed(const struct file *f)
{
	const struct file *other;
	bool is;

	pthread_mutex_lock(&f->peer->lock);
	is = f->inode->flocks_closing > 0;
	for (other = f->peer->files; other && !is; other = other->hh.next)
		is = other != f && other->inode == f->inode && other->rec->flock && other->flushed;
	pthread_mutex_unlock(&f->peer->lock);
	return is;
}

void cli_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op)
{
	struct call *c = lock_call(req, MFS_OP_FLOCK, fi);

	(void)ino;
	if (!c)
		return;
	c->h.a = (uint64_t)(op & ~LOCK_NB);
	c->h.b = c->is_lock = !(op & LOCK_NB) && op != LOCK_UN;
	c->h.c = op & LOCK_NB && is_being_closed(c->file);
	lock_or_unlock(c, c->h.a == LOCK_EX);
}

/* ------------------------------------------------------------------ closing */

/* Somebody here holds a lock on it, or waits for one. With the peer's lock. */
static bool has_locks(struct peer *p, const struct inode *i)
{
	const struct call *c;
	const struct file *f;

	for (c = p->calls; c; c = c->hh.next) {
		if (c->inode == i && c->h.op == MFS_OP_SETLK)
			return true;
	}
	for (f = p->files; f; f = f->hh.next) {
		if (f->inode == i && f->held)
			return true;
	}
	return false;
}

/* Closing it need not be told any more, until a lock is taken. */
static void done_flush(struct call *c, struct result *r)
{
	struct peer *p = c->peer;
	bool over;

	pthread_mutex_lock(&p->lock);
	over = !r->err && !has_locks(p, c->inode);
	pthread_mutex_unlock(&p->lock);
	if (over)
		inode_locks_over(c->inode, (unsigned int)c->off);
	if (!r->err && c->req)
		r->err = behind_error(c->file);
	done_err(c, r);
}

/* The server may have record locks of @owner, and nothing is under way that ends them. With the
 * peer's lock. */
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
	return may || held_type(i, owner, 0, &end) != F_UNLCK || end != UINT64_MAX;
}

void cli_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct file *f = file_of(fi);
	struct call *c;

	(void)ino;
	if (f) {
		pthread_mutex_lock(&f->peer->lock);
		f->flushed = true;
		pthread_mutex_unlock(&f->peer->lock);
	}
	if (!f) {
		fuse_reply_err(req, 0);
		return;
	}
	/* The server has to hear of a close only if that ends record locks. */
	if (!f->inode->locks) {
		behind_flush(req, f);
		return;
	}
	c = call_new(req, MFS_OP_FLUSH, f->inode, 0);
	if (!c)
		return;
	call_set_file(c, f);
	c->off = f->inode->locks;
	c->h.a = fi->lock_owner;
	c->of_locks = true;
	pthread_mutex_lock(&f->peer->lock);
	c->must_arrive = may_have_locks(f->inode, fi->lock_owner);
	held_end(f, fi->lock_owner);
	pthread_mutex_unlock(&f->peer->lock);
	call_send(c, done_flush);
}
