/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recovers, in mosix-mfs, inodes that the server has lost.
 *
 * On a file system without file handles, the server holds a descriptor for each inode that we know.
 * It drops some when there are too many, and loses all in a restart; calls then fail with ESTALE. A
 * separate thread looks the inodes up again by their last names, starting at the nearest directory
 * that the server still knows, and retries the calls.
 */
#include "mfsfuse/client/dispatch/recover_inodes.h"

#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "mfsfuse/client/dispatch/sending.h"

#define DEPTH_MAX 200u

/* The inodes of a parked call. */
struct recovery {
	struct task t;
	struct peer *peer;
	struct inode *inode, *inode2;
	uint64_t xid;
};

/* ------------------------------------------------------------------ walking */

static bool is_pinned(const struct inode *i)
{
	return i && i->fh.kind == MFS_FH_PIN;
}

/* Looks as root, and then as the inode's last finder: a network file system may refuse root. */
static int look_up(const struct inode *i, const struct inode *dir, const char *name, lookup_fn *fn,
		   void *data, struct mfs_attr *ret)
{
	const uid_t finder = inode_user(i);
	const int r = fn(data, dir, name, 0, ret);

	return r == -EACCES && finder ? fn(data, dir, name, finder, ret) : r;
}

static bool recover_by_name(struct inode *i, lookup_fn *fn, void *data, unsigned int depth)
{
	_cleanup_inode_ struct inode *dir = NULL;
	char name[MFS_NAME_MAX + 1];
	struct mfs_attr a;
	int r;

	dir = depth < DEPTH_MAX ? inode_place(i, name) : NULL;
	if (!dir || dir->peer != i->peer)
		return false;
	r = look_up(i, dir, name, fn, data, &a);
	if (r == -ESTALE && is_pinned(dir) && recover_by_name(dir, fn, data, depth + 1))
		r = look_up(i, dir, name, fn, data, &a);
	return r == 0 && mfs_fh_equal(&a.fh, &i->fh);
}

bool recover_inode(struct inode *i, lookup_fn *fn, void *data)
{
	return recover_by_name(i, fn, data, 0);
}

/* ------------------------------------------------------------------ by ordinary calls */

struct lookup_result {
	sem_t arrived;
	int err;
	struct mfs_attr attr;
};

/* The answer is on the waiter's stack; c->off is its address. */
static void done_answer(struct call *c, struct result *r)
{
	struct lookup_result *a = (struct lookup_result *)(uintptr_t)c->off;

	(void)result_attr(c, r, &a->attr);
	a->err = r->err;
	sem_post(&a->arrived);
}

static int lookup_wait(void *data, const struct inode *dir, const char *name, uint32_t uid,
		       struct mfs_attr *ret)
{
	struct lookup_result a = {.err = 0};
	struct call *c = call_new_internal(dir->peer, MFS_OP_LOOKUP, &dir->fh, MFS_NAME_MAX);

	if (!c)
		return -ENOMEM;
	c->h.uid = uid;
	c->off = (uint64_t)(uintptr_t)&a;
	c->stale_retried = true;
	pack_raw(&c->out, name, strlen(name));
	sem_init(&a.arrived, 0, 0);
	call_send(c, done_answer);
	while (sem_wait(&a.arrived) < 0)
		;
	*ret = a.attr;
	return -a.err;
}

static void recover_call(struct task *t)
{
	struct recovery *l = (struct recovery *)(void *)t;
	const bool found = (!is_pinned(l->inode) || recover_inode(l->inode, lookup_wait, NULL)) &&
			   (!is_pinned(l->inode2) || recover_inode(l->inode2, lookup_wait, NULL));

	call_unpark(l->peer, l->xid, found ? 0 : ESTALE);
	inode_put(l->inode);
	inode_put(l->inode2);
	free(l);
}

static struct inode *ref_or_null(struct inode *i)
{
	if (i)
		inode_ref(i);
	return i;
}

bool recover_take(struct call *c)
{
	struct recovery *l;

	if (c->stale_retried || (!is_pinned(c->inode) && !is_pinned(c->inode2)))
		return false;
	l = malloc(sizeof(*l));
	if (!l)
		return false;
	*l = (struct recovery){
		.t = {.run = recover_call},
		.peer = c->peer,
		.inode = ref_or_null(c->inode),
		.inode2 = ref_or_null(c->inode2),
	};
	l->xid = call_park_again(c);
	peer_work(l->peer, TASK_RECOVER, inode_user(l->inode), &l->t);
	return true;
}
