/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements listed_inodes.h. */
#include "mfsfuse/client/cache/listed_inodes.h"

#include <stdlib.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/denied_names.h"

struct listed_at listed_at_of(const struct call *c, const struct result *r)
{
	struct grant_reply reply = result_grants(c, r);

	if (c->h.op != MFS_OP_LIST || !reply.bits) {
		reply.bits = 0;
		reply.age = c->inode->grants.last_recall;
	}
	return (struct listed_at){reply, c->peer->term.number, {c->h.uid, c->h.gid}};
}

bool listed_is_unchanged(const struct listed_at *at, const struct inode *dir)
{
	LOCK_SCOPE(&dir->peer->lock);
	return grants_keep_listing(&dir->grants, at->reply, at->term);
}

bool listed_is_granted(const struct listed_at *at, const struct inode *dir)
{
	return grants_cover_name(&dir->grants, at->reply, false) != NAME_FOR_NOBODY &&
	       listed_is_unchanged(at, dir);
}

struct inode *listed_learn(const struct listed_at *at, struct inode *dir, struct mfs_listed *e,
			   const char *name, struct fuse_entry_param *ret)
{
	const enum name_grant grant = grants_cover_name(&dir->grants, at->reply, false);
	struct inode *i;
	double name_seconds, attr_seconds = 0.0;

	attr_mark(dir->peer, &e->attr);
	i = inode_learn(dir->peer, &e->attr, dir->id, name, NULL);
	if (!i)
		return NULL;
	denied_remove(at->user.uid, i);
	i->rec->finder = at->user.uid + 1;
	name_seconds = name_cache_add(dir, name, i->id, false,
				      grant == NAME_FOR_CALLER ? &at->user : NULL);
	deleg_take_stat(i, grant_reply_of_entry(at->reply, e->kind), &e->attr);
	if (grants_are_current(&i->grants, at->reply.age))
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

void listed_begin(const struct listed_at *at, struct inode *dir)
{
	deleg_keep(dir);
	deleg_take_search(dir, at->reply);
}
