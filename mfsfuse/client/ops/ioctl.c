/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers, in mosix-mfs, the ioctls of common/mfs/ioctl.h, with which a move inspects the files of
 * a job and hands over its locks. Also passes on requests to a witness.
 */
#include "mfsfuse/client/ops/ioctl.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <utlist.h>

#include "common/mfs/ioctl.h"
#include "common/rights/reserved_ids.h"
#include "common/scope_lock.h"
#include "common/witness/request.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/lock_table.h"
#include "mfsfuse/client/ops/shared_pages.h"

bool ioctl_is_from_mosix(fuse_req_t req)
{
	return fuse_req_ctx(req)->uid == 0 || fuse_req_ctx(req)->uid == AGENT_UID;
}

static void list_locks(const struct file *f, struct mfs_locks *ret)
{
	const struct held_lock *h;

	LL_FOREACH (f->locks, h) {
		if (ret->count < MFS_LOCKS_MAX)
			ret->list[ret->count] = (struct mfs_record_lock){
				.type = h->type,
				.pid = h->pid,
				.start = h->start,
				.len = h->end == UINT64_MAX ? 0 : h->end - h->start,
			};
		ret->count++;
	}
}

/* Counts the locked files on all nodes. The caller checks no further files if there are none. */
static uint32_t count_locked_files(void)
{
	uint32_t count = 0;

	for (struct peer *p = peer_next(NULL); p; p = peer_next(p)) {
		LOCK_SCOPE(&p->lock);
		for (const struct file *f = p->files; f; f = f->hh.next)
			count += f->rec->flock || f->locks;
	}
	return count;
}

static void answer_locks(fuse_req_t req, struct file *f)
{
	struct mfs_locks l = {0};

	pthread_mutex_lock(&f->peer->lock);
	l.flock = (uint32_t)f->rec->flock;
	list_locks(f, &l);
	pthread_mutex_unlock(&f->peer->lock);
	l.files = count_locked_files();
	fuse_reply_ioctl(req, 0, &l, sizeof(l));
}

/* The kernel reveals which lock owner stands for an open file only in a request about its locks. */
bool answer_lock_probe(fuse_req_t req, const struct fuse_file_info *fi, struct flock *lock)
{
	const struct file *f = file_of(fi);
	const struct held_lock *h;

	if (!f || !ioctl_is_from_mosix(req) || lock->l_len != 1 || lock->l_start < MFS_LOCK_PROBE ||
	    lock->l_start >= MFS_LOCK_PROBE + MFS_LOCKS_MAX)
		return false;
	pthread_mutex_lock(&f->peer->lock);
	h = f->locks;
	for (off_t i = MFS_LOCK_PROBE; h && i < lock->l_start; i++)
		h = h->next;
	if (h && h->owner == fi->lock_owner)
		lock->l_type = F_UNLCK;
	pthread_mutex_unlock(&f->peer->lock);
	fuse_reply_lock(req, lock);
	return true;
}

static void done_uses(struct call *c, struct result *r)
{
	const uint32_t uses = r->err ? 0 : (uint32_t)r->h->a;

	if (r->err || !c->req)
		done_err(c, r);
	else
		fuse_reply_ioctl(c->req, 0, &uses, sizeof(uses));
}

static void ask_uses(fuse_req_t req, struct file *f, bool only_writers)
{
	struct call *c = call_new(req, MFS_OP_USES, f->inode, 0);

	if (!c)
		return;
	c->h.uid = 0;
	call_set_file(c, f);
	c->h.a = only_writers;
	local_call(c, done_uses);
}

static void answer_gather(fuse_req_t req, uint64_t state)
{
	const struct mfs_gather g = {.state = (uint32_t)state};

	fuse_reply_ioctl(req, 0, &g, sizeof(g));
}

/* The verdict about neighbours is void if they have left meanwhile. */
static void done_gather(struct call *c, struct result *r)
{
	if (r->err || !c->req)
		done_err(c, r);
	else if (c->h.b && !maps_have_neighbour(c->inode, c->h.a))
		answer_gather(c->req, MFS_GATHER_WAIT);
	else
		answer_gather(c->req, r->h->a);
}

static void gather(fuse_req_t req, struct file *f, const struct mfs_gather *g)
{
	const bool has_neighbour = maps_have_neighbour(f->inode, g->job);
	struct call *c;

	if (!maps_are_rivalled(f->inode) && !(has_neighbour && g->shuns_neighbours) &&
	    g->state != MFS_GATHER_WAIT) {
		answer_gather(req, MFS_GATHER_NEEDLESS);
		return;
	}
	c = call_new(req, MFS_OP_GATHER, f->inode, 0);
	if (!c)
		return;
	c->h.uid = 0;
	call_set_file(c, f);
	c->h.a = g->job;
	c->h.b = has_neighbour;
	local_call(c, done_gather);
}

/* ------------------------------------------------------------------ handing over locks */

bool answer_lock_marker(fuse_req_t req, const struct fuse_file_info *fi, const struct flock *lock)
{
	struct file *f = file_of(fi);

	if (!f || lock->l_len != 1 || lock->l_start < MFS_LOCK_MARKER ||
	    lock->l_start >= MFS_LOCK_MARKER + MFS_LOCK_MARKERS)
		return false;
	inode_lock_taken(f->inode);
	pthread_mutex_lock(&f->peer->lock);
	/* Under another owner, because the process must not erase it by a close or a wider lock. */
	lock_table_set(f, ~fi->lock_owner,
		       &(struct mfs_lock){(uint32_t)lock->l_type, (uint32_t)lock->l_pid,
					  (uint64_t)lock->l_start, 1});
	pthread_mutex_unlock(&f->peer->lock);
	fuse_reply_err(req, 0);
	return true;
}

static void done_offer(struct call *c, struct result *r)
{
	struct mfs_offer o = {0};

	if (!r->err && r->in.len != sizeof(o.ticket))
		r->err = EIO;
	if (r->err || !c->req) {
		done_err(c, r);
		return;
	}
	memcpy(&o.ticket, r->in.data, sizeof(o.ticket));
	fuse_reply_ioctl(c->req, 0, &o, sizeof(o));
}

static void offer_locks(fuse_req_t req, const struct fuse_file_info *fi, const struct mfs_offer *o)
{
	struct call *c = call_new_file(req, MFS_OP_OFFER_LOCKS, fi, 0);
	const struct held_lock *h;

	if (!c)
		return;
	c->h.uid = 0;
	pthread_mutex_lock(&c->peer->lock);
	h = c->file->locks;
	for (uint32_t i = 0; h && i < o->lock; i++)
		h = h->next;
	if (h) {
		c->h.a = h->owner;
		c->h.b = MFS_HOLDER_OWNER;
	} else if (o->lock == MFS_OFFER_FLOCK) {
		c->h.b = MFS_HOLDER_FILE;
	}
	pthread_mutex_unlock(&c->peer->lock);
	c->changes_locks =
		true; /* it must follow the undoing of a wait that the freeze has ended */
	local_call(c, done_offer);
}

static void answer_joined(void *req)
{
	fuse_reply_ioctl(req, 0, NULL, 0);
}

static void done_join(struct call *c, struct result *r)
{
	if (r->err || !c->req)
		done_err(c, r);
	else
		pages_drop(c->inode, answer_joined, c->req);
}

/* Replaces the marker by the locks, and names their owner in @c. Returns false if there is none. */
static bool record_joined(struct call *c, const struct mfs_join *j)
{
	const uint64_t marker = (uint64_t)MFS_LOCK_MARKER + j->marker;
	struct file *f = c->file;
	const struct held_lock *h;
	uint32_t pid;

	LOCK_SCOPE(&f->peer->lock);
	if (j->flock) {
		f->rec->flock = j->flock == LOCK_EX ? LOCK_EX : LOCK_SH;
		c->h.b = MFS_HOLDER_FILE;
		return true;
	}
	LL_SEARCH_SCALAR(f->locks, h, start, marker);
	if (!h || j->count > MFS_LOCKS_MAX)
		return false;
	pid = h->pid;
	c->h.a = ~h->owner;
	c->h.b = MFS_HOLDER_OWNER;
	lock_table_set(f, h->owner, &(struct mfs_lock){F_UNLCK, pid, marker, 1});
	for (const struct mfs_record_lock *l = j->list; l < j->list + j->count; l++)
		lock_table_set(f, c->h.a,
			       &(struct mfs_lock){l->type == F_WRLCK ? F_WRLCK : F_RDLCK, pid,
						  l->start, l->len});
	return true;
}

/* Records the locks first: if the server refuses them, the copy is killed before it runs. */
static void join_locks(fuse_req_t req, const struct fuse_file_info *fi, const struct mfs_join *j)
{
	struct call *c = call_new_file(req, MFS_OP_JOIN_LOCKS, fi, sizeof(j->ticket));

	if (!c)
		return;
	if (!record_joined(c, j)) {
		call_refuse(c, ENOLCK);
		return;
	}
	c->h.uid = 0;
	inode_lock_taken(c->inode);
	pack_raw(&c->out, &j->ticket, sizeof(j->ticket));
	local_call(c, done_join);
}

/* ------------------------------------------------------------------ requests */

static void done_witness(struct call *c, struct result *r)
{
	if (!r->err && r->in.len != sizeof(struct witness_request))
		r->err = EIO;
	if (r->err || !c->req)
		done_err(c, r);
	else
		fuse_reply_ioctl(c->req, 0, r->in.data, r->in.len);
}

static void ask_witness(fuse_req_t req, const struct file *f, const void *m)
{
	struct call *c = call_new(req, MFS_OP_WITNESS, f->inode, sizeof(struct witness_request));

	if (!c)
		return;
	pack_raw(&c->out, m, sizeof(struct witness_request));
	call_send(c, done_witness);
}

static bool is_valid_request(unsigned int cmd, size_t in_len, size_t out_len)
{
	return (cmd == MFS_IOC_LOCKS || cmd == MFS_IOC_USES || cmd == MFS_IOC_WRITERS ||
		cmd == MFS_IOC_OFFER || cmd == MFS_IOC_JOIN || cmd == MFS_IOC_GATHER ||
		cmd == WITNESS_IOC) &&
	       (!(_IOC_DIR(cmd) & _IOC_READ) || out_len >= _IOC_SIZE(cmd)) &&
	       (!(_IOC_DIR(cmd) & _IOC_WRITE) || in_len >= _IOC_SIZE(cmd));
}

static bool is_question(unsigned int cmd, const void *in)
{
	if (cmd == MFS_IOC_OFFER)
		return ((const struct mfs_offer *)in)->lock == MFS_OFFER_NOTHING;
	return cmd != MFS_IOC_JOIN && cmd != WITNESS_IOC;
}

void client_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int cmd, void *arg,
		  struct fuse_file_info *fi, unsigned int flags, const void *in, size_t in_len,
		  size_t out_len)
{
	struct file *f = file_of(fi);

	if (!is_valid_request(cmd, in_len, out_len) || !f || f->dir != (cmd == WITNESS_IOC))
		fuse_reply_err(req, ENOTTY);
	else if (!ioctl_is_from_mosix(req) || (fuse_req_ctx(req)->uid && !is_question(cmd, in)))
		fuse_reply_err(req, EPERM);
	else if (cmd == WITNESS_IOC)
		ask_witness(req, f, in);
	else if (cmd == MFS_IOC_LOCKS)
		answer_locks(req, f);
	else if (cmd == MFS_IOC_OFFER)
		offer_locks(req, fi, in);
	else if (cmd == MFS_IOC_JOIN)
		join_locks(req, fi, in);
	else if (cmd == MFS_IOC_GATHER)
		gather(req, f, in);
	else
		ask_uses(req, f, cmd == MFS_IOC_WRITERS);
}
