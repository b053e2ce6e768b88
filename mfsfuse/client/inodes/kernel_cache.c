/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the notifications of kernel_cache.h. */
#include "mfsfuse/client/inodes/kernel_cache.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cleanup.h"

struct page_drop {
	struct task task;
	struct peer *peer;
	uint64_t inode;
	void (*done)(void *arg);
	void *arg;
};

void kernel_drop_attr(const struct inode *i)
{
	fuse_lowlevel_notify_inval_inode(peer_session(i->peer), i->id, -1, 0);
}

bool kernel_try_drop(struct inode *i, off_t offset)
{
	const int r = fuse_lowlevel_notify_inval_inode(peer_session(i->peer), i->id, offset, 0);

	return r != -ENOENT || !inode_is_arriving(i);
}

void kernel_drop(struct inode *i, off_t offset)
{
	while (!kernel_try_drop(i, offset))
		usleep(1000);
}

static void run_page_drop(struct task *task)
{
	_cleanup_free_ struct page_drop *d = (struct page_drop *)task;

	fuse_lowlevel_notify_inval_inode(peer_session(d->peer), d->inode, 0, 0);
	if (d->done)
		d->done(d->arg);
}

bool kernel_drop_pages_soon(const struct inode *i, enum task_kind kind, void (*done)(void *arg),
			    void *arg)
{
	struct page_drop *d = malloc(sizeof(*d));

	if (!d)
		return false;
	*d = (struct page_drop){{.run = run_page_drop}, i->peer, i->id, done, arg};
	peer_work(i->peer, kind, inode_user(i), &d->task);
	return true;
}
