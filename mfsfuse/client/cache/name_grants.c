/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements name_grants.h. */
#include "mfsfuse/client/cache/name_grants.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"

/* A task that expires a name in the kernel. */
struct late_expiry {
	struct task task;
	struct inode *dir;
	char name[MFS_NAME_MAX + 1];
};

void deleg_refuse_name(const struct call *c)
{
	/* Lookups overlap, so the kernel may cache the name from the answer to another one. */
	if (c->h.op == MFS_OP_LOOKUP)
		name_cache_revoke(c->inode, c->name);
	else
		name_cache_remove(c->inode, c->name);
}

/* Also stores the right to search that comes with the name. */
static enum name_grant take_grant(const struct call *c, struct grant_reply r)
{
	enum name_grant grant;

	LOCK_SCOPE(&c->peer->lock);
	grant = grants_cover_name(&c->inode->grants, r, c->h.op == MFS_OP_LOOKUP);
	if (grant != NAME_FOR_NOBODY) {
		deleg_keep_locked(c->inode);
		(void)grants_take_search(&c->inode->grants, r);
	}
	return grant;
}

double deleg_take_name(const struct call *c, const struct result *r, uint64_t child, bool known)
{
	const struct name_user user = {c->h.uid, c->h.gid};
	enum name_grant grant = NAME_FOR_NOBODY;

	if (child || client.expires_absence)
		grant = take_grant(c, result_grants(c, r));
	if (grant == NAME_FOR_NOBODY) {
		deleg_refuse_name(c);
		return 0.0;
	}
	name_cache_make_room();
	return name_cache_add(c->inode, c->name, child, known,
			      grant == NAME_FOR_CALLER ? &user : NULL);
}

static void run_expiry(struct task *task)
{
	_cleanup_free_ struct late_expiry *e = (struct late_expiry *)task;

	name_cache_expire(e->dir, e->name);
	inode_put(e->dir);
}

static void expire_later(struct inode *dir, const char *name)
{
	struct late_expiry *e = malloc(sizeof(*e));

	deleg_keep(dir);
	name_cache_add(dir, name, 0, false, NULL);
	name_cache_revoke(dir, name);
	if (!e)
		return;
	inode_ref(dir);
	*e = (struct late_expiry){.task.run = run_expiry, .dir = dir};
	strlcpy(e->name, name, sizeof(e->name));
	peer_work(dir->peer, TASK_DELEG, inode_user(dir), &e->task);
}

void deleg_expire_created(struct inode *dir, const char *name)
{
	if (name_cache_revoke(dir, name))
		expire_later(dir, name);
}

/*
 * Returns true if the server has granted both names, so that the kernel may cache the new name for
 * as long as it would have cached the old one.
 */
static bool take_rename(const struct call *c, const struct result *r, const char *name2)
{
	if (!c->req || c->h.a & ~(uint64_t)RENAME_NOREPLACE ||
	    !grants_cover_rename(&c->inode->grants, &c->inode2->grants, result_grants(c, r),
				 r->h->a))
		return false;
	deleg_keep(c->inode2);
	if (!name_cache_move(c->inode, c->name, c->inode2, name2))
		return false;
	deleg_take_name(c, r, 0, false);
	return true;
}

void deleg_renamed(const struct call *c, const struct result *r, const char *name2)
{
	bool cached, cached2;

	if (take_rename(c, r, name2))
		return;
	cached = name_cache_revoke(c->inode, c->name);
	cached2 = name_cache_revoke(c->inode2, name2);
	if (!cached && !cached2)
		return;
	expire_later(c->inode, c->name);
	expire_later(c->inode2, name2);
}
