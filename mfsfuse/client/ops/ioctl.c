/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers, in mosix-mfs, the ioctls of common/mfs_ioctl.h, with which a move inspects the files of
 * a job.
 */
#include <errno.h>
#include <fcntl.h>
#include <utlist.h>

#include "common/mfs_ioctl.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/local_opens.h"
#include "mfsfuse/client/lock_table.h"
#include "mfsfuse/client/ops/operations.h"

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
	struct mfs_locks l = {.has_probe = 1};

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

	if (!f || fuse_req_ctx(req)->uid != 0 || lock->l_len != 1 ||
	    lock->l_start < MFS_LOCK_PROBE || lock->l_start >= MFS_LOCK_PROBE + MFS_LOCKS_MAX)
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

	if (r->err == ENOSYS) /* an older server */
		r->err = ENOTTY;
	if (r->err || !c->req)
		done_err(c, r);
	else
		fuse_reply_ioctl(c->req, 0, &uses, sizeof(uses));
}

static void ask_uses(fuse_req_t req, struct file *f)
{
	struct call *c = call_new(req, MFS_OP_USES, f->inode, 0);

	if (!c)
		return;
	call_set_file(c, f);
	local_call(c, done_uses);
}

void client_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int cmd, void *arg,
		  struct fuse_file_info *fi, unsigned int flags, const void *in, size_t in_len,
		  size_t out_len)
{
	struct file *f = file_of(fi);

	if ((cmd != MFS_IOC_LOCKS && cmd != MFS_IOC_USES) || !f || f->dir ||
	    out_len < _IOC_SIZE(cmd))
		fuse_reply_err(req, ENOTTY);
	else if (fuse_req_ctx(req)->uid != 0)
		fuse_reply_err(req, EPERM);
	else if (cmd == MFS_IOC_LOCKS)
		answer_locks(req, f);
	else
		ask_uses(req, f);
}
