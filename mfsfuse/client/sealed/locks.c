/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Queues requests about locks, and passes them to the ordinary operations; see locks.h. */
#include "mfsfuse/client/sealed/locks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/mfs/ioctl.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/ops/ioctl.h"
#include "mfsfuse/client/ops/lock.h"
#include "mfsfuse/client/sealed/descriptions.h"
#include "mfsfuse/client/sealed/readers.h"

struct lock_request {
	struct task task;
	fuse_req_t req;
	uint64_t context;
	struct inode *inode;
	struct fuse_file_info fi;
	enum { GETLK, SETLK, FLOCK, IOCTL } kind;
	struct flock lock;
	int how; /* the last argument of client_setlk() or client_flock() */
	unsigned int cmd;
	struct mfs_join in; /* the largest argument of an ioctl */
	size_t in_len, out_len;
};

/* For a mere question, the reader stands for a description that has never had a lock. */
static struct file *find_file(const struct lock_request *q)
{
	const bool changes_locks = q->kind == SETLK || q->kind == FLOCK || q->cmd == MFS_IOC_JOIN;
	struct file *f = description_get(q->req, q->inode, changes_locks);

	return f || changes_locks ? f : reader_get(q->inode);
}

static void run_request(struct task *task)
{
	_cleanup_free_ struct lock_request *q = (struct lock_request *)task;
	_cleanup_inode_ struct inode *i = q->inode;
	_cleanup_pin_ struct file *f = find_file(q);

	request_adopt(q->context);
	q->fi.fh = f ? file_handle(f) : 0;
	if (!f)
		fuse_reply_err(q->req, ENOLCK);
	else if (q->kind == GETLK)
		client_getlk(q->req, i->id, &q->fi, &q->lock);
	else if (q->kind == SETLK)
		client_setlk(q->req, i->id, &q->fi, &q->lock, q->how);
	else if (q->kind == FLOCK)
		client_flock(q->req, i->id, &q->fi, q->how);
	else
		client_ioctl(q->req, i->id, q->cmd, NULL, &q->fi, 0, &q->in, q->in_len, q->out_len);
}

static void queue_request(fuse_req_t req, fuse_ino_t ino, const struct lock_request *arguments)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct lock_request *q = i && i->peer ? malloc(sizeof(*q)) : NULL;

	if (!q) {
		fuse_reply_err(req, ENOLCK);
		return;
	}
	*q = *arguments;
	q->task.run = run_request;
	q->req = req;
	q->context = request_context();
	q->inode = steal_ptr(i);
	peer_work(q->inode->peer, TASK_LOCKS, fuse_req_ctx(req)->uid, &q->task);
}

void sealed_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock)
{
	queue_request(req, ino, &(struct lock_request){.fi = *fi, .kind = GETLK, .lock = *lock});
}

void sealed_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
		  int sleep)
{
	queue_request(
		req, ino,
		&(struct lock_request){.fi = *fi, .kind = SETLK, .lock = *lock, .how = sleep});
}

void sealed_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op)
{
	queue_request(req, ino, &(struct lock_request){.fi = *fi, .kind = FLOCK, .how = op});
}

/* Only a move sends requests that we know. */
void sealed_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int cmd, void *arg,
		  struct fuse_file_info *fi, unsigned int flags, const void *in, size_t in_len,
		  size_t out_len)
{
	struct lock_request q = {
		.fi = *fi, .kind = IOCTL, .cmd = cmd, .in_len = in_len, .out_len = out_len};

	if (!ioctl_is_from_mosix(req) || flags & FUSE_IOCTL_DIR || in_len > sizeof(q.in) ||
	    _IOC_TYPE(cmd) != _IOC_TYPE(MFS_IOC_JOIN)) {
		fuse_reply_err(req, ENOTTY);
		return;
	}
	if (in_len)
		memcpy(&q.in, in, in_len);
	queue_request(req, ino, &q);
}
