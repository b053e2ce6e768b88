/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements listed_inodes.h. */
#include "mfsfuse/client/cache/listed_inodes.h"

#include <stdlib.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_attributes.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/transport/peers.h"

struct listed_at listed_at_of(const struct call *c, const struct result *r)
{
	const uint64_t grants = c->h.op == MFS_OP_LIST ? r->h->b : 0;

	return (struct listed_at){
		.grants = grants,
		.age = grants ? r->h->c : c->inode->last_recall,
		.generation = c->peer->deleg_generation,
		.dir_changes = c->dir_changes,
		.asked_ms = c->start,
		.user = {c->h.uid, c->h.gid},
	};
}

bool listed_is_unchanged(const struct listed_at *at, const struct inode *dir)
{
	LOCK_SCOPE(&dir->peer->lock);
	return at->generation == dir->peer->deleg_generation &&
	       at->dir_changes >= dir->dir_changes && at->age >= dir->last_recall;
}

bool listed_is_granted(const struct listed_at *at, const struct inode *dir)
{
	return at->grants && deleg_is_current(dir, at->age) && listed_is_unchanged(at, dir);
}

struct inode *listed_learn(const struct listed_at *at, struct inode *dir, struct mfs_listed *e,
			   const char *name, struct fuse_entry_param *ret)
{
	struct inode *i;
	double name_seconds, attr_seconds = 0.0;

	e->attr.ino = attr_ino(dir->peer, &e->attr, e->attr.ino);
	i = inode_learn(dir->peer, &e->attr, dir->id, name, NULL);
	if (!i)
		return NULL;
	denied_remove(at->user.uid, i);
	i->rec->finder = at->user.uid + 1;
	name_seconds = name_cache_add(dir, name, i->id, false,
				      at->grants & MFS_GRANT_OWN ? &at->user : NULL);
	if (e->kind == MFS_LISTED_STAT && deleg_is_current(i, at->age))
		attr_cache_take(i, &e->attr, at->asked_ms);
	if (deleg_is_current(i, at->age))
		attr_seconds = deleg_attr(i, &e->attr);
	*ret = entry_of(i, &e->attr, name_seconds, attr_seconds);
	return i;
}

void listing_free(struct file *f)
{
	if (f->listing)
		free(f->listing->batch);
	free(steal_ptr(f->listing));
}
