/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out and acknowledges recalls; see recalls.h. */
#include "mfsfuse/client/session/recalls.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fail_point.h"
#include "common/log.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/delegating.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/sealed/implied_files.h"
#include "mfsfuse/client/sealed/readers.h"
#include "mfsfuse/client/transport/outbox.h"

/* A task that makes the kernel drop something from its caches. */
struct invalidation {
	struct task t;
	struct peer *peer;
	struct inode *inode;
	uint64_t recall_mask; /* enum mfs_recall */
	uint64_t number;      /* of the recall; 0: no acknowledgement is due */
	bool deleg_lost;      /* not a recall; counted in peer->pending_invalidations */
	char name[MFS_NAME_MAX + 1];
};

/* Acknowledges a recall. The server processes this after our writes to that inode. */
static void acknowledge_recall(struct peer *p, const struct mfs_fh *fh, uint64_t number)
{
	peer_notify(p, &(struct mfs_hdr){.op = MFS_OP_RECALLED, .node = *fh, .a = number});
}

/* On the sealed mount a write causes the recall, and keeps its page locked until that has ended. */
static bool is_being_written(struct inode *i)
{
	_cleanup_pin_ struct file *f =
		peer_is_sealed(i->peer) ? implied_find(i, FILE_WRITER, NULL, NULL) : NULL;

	return f;
}

/*
 * The pages of a directory or a link are always dropped. A file's pages are dropped only on
 * the server's recall, so that a job whose home is unreachable can go on using its mappings. As for
 * files that are not delegated, the next read validates them, and the next open drops them.
 */
static bool drops_pages(const struct invalidation *inv)
{
	return inode_is_dir(inv->inode) || S_ISLNK(inode_attr(inv->inode).mode) ||
	       (inv->recall_mask & MFS_RECALL_ALL && !inv->deleg_lost &&
		!is_being_written(inv->inode));
}

static void carry_out(struct invalidation *inv)
{
	struct inode *i = inv->inode;

	if (inv->deleg_lost)
		FAIL_POINT("mfs/drop");
	if (inv->recall_mask & MFS_RECALL_NAME)
		name_cache_expire(i, inv->name);
	if (inv->recall_mask & MFS_RECALL_ALL)
		name_cache_expire_revoked(i);
	if (inv->recall_mask & (MFS_RECALL_ALL | MFS_RECALL_ATTR))
		kernel_drop(i, drops_pages(inv) ? 0 : -1);
	if (inv->recall_mask & MFS_RECALL_ALL && inv->number && peer_is_sealed(i->peer))
		readers_on_recall(i);
	if (inv->recall_mask & MFS_RECALL_ALL)
		local_open_at_server(i, !inv->deleg_lost);
}

static void invalidation_done(struct invalidation *inv)
{
	/* For a directory, the answer must not wait for an entry that waits for a recall itself. */
	static const struct mfs_fh on_no_mount = {.kind = MFS_FH_EMPTY};
	struct peer *p = inv->peer;

	if (inv->number)
		acknowledge_recall(p, inode_is_dir(inv->inode) ? &on_no_mount : &inv->inode->fh,
				   inv->number);
	if (inv->deleg_lost) {
		pthread_mutex_lock(&p->lock);
		assert(p->pending_invalidations);
		inv->inode->rec->kernel_caches = inv->inode->kernel_caches;
		p->pending_invalidations--;
		pthread_mutex_unlock(&p->lock);
		deleg_ask(p);
	}
	inode_put(inv->inode);
	free(inv);
}

static void run_invalidation(struct task *t)
{
	void *whole = t; /* the task is its first member */
	struct invalidation *inv = whole;

	carry_out(inv);
	invalidation_done(inv);
}

/* Takes over the caller's reference to the inode. */
static bool queue_invalidation(struct inode *i, uint64_t what, const char *name, uint64_t number,
			       bool lost)
{
	struct invalidation *inv = calloc(1, sizeof(*inv));

	if (!inv) {
		inode_put(i);
		return false;
	}
	inv->t.run = run_invalidation;
	inv->peer = i->peer;
	inv->inode = i;
	inv->recall_mask = what;
	inv->number = number;
	inv->deleg_lost = lost;
	if (name)
		snprintf(inv->name, sizeof(inv->name), "%s", name);
	peer_work(inv->peer, TASK_DELEG, inode_user(i), &inv->t);
	return true;
}

static void drop_inode(struct inode *i)
{
	struct peer *p = i->peer;

	if (inode_is_dir(i))
		name_cache_revoke_all(i);
	pthread_mutex_lock(&p->lock);
	i->attrs_listed_until = 0;
	i->kernel_caches = false; /* the record follows after the drop: we may be killed before */
	p->pending_invalidations++;
	if (peer_is_sealed(p))
		readers_on_drop(p);
	pthread_mutex_unlock(&p->lock);
	if (queue_invalidation(i, MFS_RECALL_ALL, NULL, 0, true))
		return;
	log_err("Out of memory: cannot invalidate the kernel's cache, so files may be stale");
	pthread_mutex_lock(&p->lock);
	p->pending_invalidations--;
	pthread_mutex_unlock(&p->lock);
}

void deleg_lost(struct peer *p)
{
	bool was_on;

	pthread_mutex_lock(&p->grants_lock);
	pthread_mutex_lock(&p->lock);
	was_on = p->term.is_on;
	grant_term_end(&p->term);
	pthread_mutex_unlock(&p->lock);
	pthread_mutex_unlock(&p->grants_lock);
	if (was_on)
		inodes_each_cached(p, drop_inode);
}

void deleg_take_over(void)
{
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		inodes_each_cached(p, drop_inode);
	deleg_begin();
}

/*
 * Dropping only a file's attributes never blocks, so this thread does it: the server relies on that
 * being done before the next reply is processed.
 */
static bool try_recall_at_once(struct inode *i, uint64_t what)
{
	return what == MFS_RECALL_ATTR && !inode_is_dir(i) && kernel_try_drop(i, -1);
}

int deleg_recall(struct peer *p, const struct mfs_hdr *h, const uint8_t *body)
{
	char name[MFS_NAME_MAX + 1];
	struct inode *i;
	bool cached;

	if (mfs_parse_recall(h, body, name) < 0)
		return -EPROTO;
	pthread_mutex_lock(&p->grants_lock);
	i = inode_recalled(p, &h->node, h->a);
	cached = i && deleg_revoke(i, h, name);
	pthread_mutex_unlock(&p->grants_lock);
	if (cached && !try_recall_at_once(i, h->b))
		return queue_invalidation(i, h->b, name, h->a, false) ? 0 : -ENOMEM;
	inode_put(i);
	acknowledge_recall(p, &h->node, h->a);
	return 0;
}
