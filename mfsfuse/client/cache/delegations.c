/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores the grants in servers' replies, and ends them; see delegations.h. */
#include "mfsfuse/client/cache/delegations.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_attributes.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/granted_rights.h"
#include "mfsfuse/client/cache/known_directories.h"
#include "mfsfuse/client/cache/mirrors.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/transport/outbox.h"
#include "mfsfuse/client/transport/peers.h"

/* ------------------------------------------------------------------ grants */

bool deleg_is_current(const struct inode *i, uint64_t age)
{
	return i->peer->deleg_on && age >= i->peer->deleg_min_age && age >= i->last_recall &&
	       !i->is_twin;
}

bool deleg_granted(const struct result *r, const struct inode *i, uint64_t what)
{
	return r->h && r->h->b & what && deleg_is_current(i, r->h->c);
}

/* The saved state must record this before the kernel gets the answer. */
void deleg_keep(struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	i->kernel_caches = true;
	i->rec->kernel_caches = true;
}

void deleg_open_dir(struct inode *dir, uint64_t grants)
{
	struct peer *p = dir->peer;

	deleg_keep(dir);
	if (!(grants & (MFS_GRANT_NAME | MFS_GRANT_LIST)))
		return;
	LOCK_SCOPE(&p->lock);
	dir->search_grant = p->deleg_generation + 1;
	dir->grant_list = grants & MFS_GRANT_LIST;
}

void deleg_take_dir(const struct result *r, struct inode *dir)
{
	if (deleg_granted(r, dir, MFS_GRANT_NAME | MFS_GRANT_LIST))
		deleg_open_dir(dir, r->h->b);
}

static bool is_open_to_all(const struct inode *dir)
{
	return dir->peer->deleg_on && dir->search_grant == dir->peer->deleg_generation + 1;
}

bool deleg_was_searchable(const struct inode *dir)
{
	LOCK_SCOPE(&dir->peer->lock);
	return dir->search_grant;
}

bool deleg_may_reach(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return inode_all_above(i, is_open_to_all);
}

static bool changes_directory(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_MKNOD:
	case MFS_OP_MKDIR:
	case MFS_OP_SYMLINK:
	case MFS_OP_LINK:
	case MFS_OP_UNLINK:
	case MFS_OP_REMOVE:
	case MFS_OP_RMDIR:
	case MFS_OP_RENAME:
	case MFS_OP_CREATE:
		return true;
	default:
		return false;
	}
}

static void drop_attr(struct inode *i)
{
	if (i && inode_is_dir(i)) {
		i->grant = 0;
		i->dir_changes = i->peer->dir_changes;
	}
}

/* Needs the peer's lock. */
static void note_change(struct call *c)
{
	c->peer->dir_changes++;
	drop_attr(c->inode);
	drop_attr(c->inode2);
}

void deleg_call_begins(struct call *c)
{
	struct peer *p = c->peer;

	LOCK_SCOPE(&p->lock);
	c->dir_changes = p->dir_changes;
	if (changes_directory(c)) {
		p->dir_changes_in_flight++;
		known_dir_note(c);
		note_change(c);
	}
}

void deleg_call_ends(struct call *c)
{
	if (!changes_directory(c))
		return;
	LOCK_SCOPE(&c->peer->lock);
	assert(c->peer->dir_changes_in_flight);
	c->peer->dir_changes_in_flight--;
	c->peer->dir_changed_ms = (uint64_t)clock_ms();
	note_change(c);
}

/*
 * Returns false if the attributes may predate one of our own changes. Those of one directory run
 * one at a time, so the reply to the last shows them all.
 */
static bool take_attr(const struct call *c, struct inode *i, const struct mfs_attr *a,
		      uint64_t grants)
{
	struct peer *p = c->peer;

	LOCK_SCOPE(&p->lock);
	if (p->dir_changes_in_flight || (c->dir_changes != p->dir_changes && !changes_directory(c)))
		return false;
	i->grant_count += i->grant != p->deleg_generation + 1;
	i->grant = p->deleg_generation + 1;
	i->open_grants = grants;
	i->grant_attr = *a;
	return true;
}

double deleg_attr_seconds(const struct call *c, const struct result *r, struct inode *i,
			  const struct mfs_attr *a)
{
	if (!S_ISDIR(a->mode)) {
		if (deleg_granted(r, i, MFS_GRANT_STAT))
			attr_cache_take(i, a, c->start);
		return r->h && deleg_is_current(i, r->h->c) ? deleg_attr(i, NULL) : 0.0;
	}
	if (!deleg_granted(r, i, MFS_GRANT_ATTR) || !take_attr(c, i, a, r->h->b))
		return 0.0;
	deleg_keep(i);
	return CACHED_SECONDS;
}

bool deleg_take_parent(const struct call *c, struct result r)
{
	struct mfs_attr a;

	if (!deleg_granted(&r, c->inode, MFS_GRANT_PARENT) || !result_attr(c, &r, &a) ||
	    !S_ISDIR(a.mode))
		return false;
	deleg_keep(c->inode);
	return take_attr(c, c->inode, &a, 0);
}

/* Ends a grant without a lease if the file has changed, and returns true then. */
static bool end_outdated_grant(struct inode *i, const struct mfs_attr *a)
{
	LOCK_SCOPE(&i->peer->lock);
	if (!deleg_holds_locked(i) || !(i->open_grants & MFS_GRANT_UNLEASED) ||
	    stamp_is_same_version(stamp_of(a), stamp_of(&i->grant_attr)))
		return false;
	i->grant = i->stat_grant.generation = 0;
	return true;
}

void deleg_take_file(const struct call *c, const struct result *r, const struct mfs_attr *a)
{
	struct inode *i = c->inode;
	struct peer *p = c->peer;
	const uint64_t grants = deleg_is_current(i, r->h->c) ? r->h->b : 0;

	if (end_outdated_grant(i, a))
		(void)kernel_try_drop(i, -1);
	attr_cache_opened(c->file, a, grants);
	if (!(grants & MFS_GRANT_FILE))
		return;
	deleg_keep(i);
	LOCK_SCOPE(&p->lock);
	i->grant = p->deleg_generation + 1;
	i->open_grants = grants;
	i->grant_attr = *a;
}

bool deleg_holds_locked(const struct inode *i)
{
	return i->peer->deleg_on && i->grant == i->peer->deleg_generation + 1;
}

/* Needs the peer's lock. */
static struct granted_rights rights_of(const struct inode *i)
{
	struct granted_rights r = {.is_dir = inode_is_dir(i)};

	if (deleg_holds_locked(i) || attr_cache_seconds(i) > 0)
		r.attr = &i->grant_attr;
	if (r.is_dir && is_open_to_all(i))
		r.grants = MFS_GRANT_NAME | (i->grant_list ? MFS_GRANT_LIST : 0);
	else if (!r.is_dir && deleg_holds_locked(i))
		r.grants = i->open_grants;
	return r;
}

bool deleg_may_open(const struct inode *i, uint32_t uid, int flags)
{
	return rights_allow_open(rights_of(i), uid, flags);
}

bool deleg_may_access(const struct inode *i, uint32_t uid, int mask)
{
	LOCK_SCOPE(&i->peer->lock);
	return rights_allow_access(rights_of(i), uid, mask) || mirror_allows_access(i, uid, mask);
}

bool deleg_rules_out_acl(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	if (inode_is_dir(i))
		return is_open_to_all(i) ||
		       (deleg_holds_locked(i) && i->open_grants & MFS_GRANT_NO_ACL);
	return deleg_holds_locked(i) && !(i->open_grants & MFS_GRANT_PRIVATE);
}

void deleg_keep_entries(struct inode *dir, struct fuse_file_info *fi)
{
	const uint64_t now = (uint64_t)clock_ms();

	LOCK_SCOPE(&dir->peer->lock);
	fi->cache_readdir = deleg_holds_locked(dir);
	fi->keep_cache = fi->cache_readdir && dir->listed_grant_count == dir->grant_count &&
			 now < dir->listed_until;
	/* Let the next listing renew the files' attributes before they expire. */
	if (fi->cache_readdir && !fi->keep_cache) {
		dir->listed_grant_count = dir->grant_count;
		dir->listed_until = now + attr_cache_ms() / 2;
	}
}

double deleg_attr(struct inode *i, struct mfs_attr *ret)
{
	double seconds;

	LOCK_SCOPE(&i->peer->lock);
	seconds = deleg_holds_locked(i) ? CACHED_SECONDS : attr_cache_seconds(i);
	if (seconds > 0 && ret)
		*ret = i->grant_attr;
	return seconds > 0 ? seconds : mirror_attr(i, ret);
}

bool deleg_holds(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return deleg_holds_locked(i);
}

/* ------------------------------------------------------------------ recalls */

bool deleg_revoke(struct inode *i, const struct mfs_hdr *h, const char *name)
{
	bool cached = h->b & (MFS_RECALL_ATTR | MFS_RECALL_ALL);

	if (h->b & MFS_RECALL_NAME)
		cached |= name_cache_revoke(i, name);
	if (h->b & MFS_RECALL_ALL)
		name_cache_revoke_all(i);
	LOCK_SCOPE(&i->peer->lock);
	if (h->b & (MFS_RECALL_ATTR | MFS_RECALL_ALL)) {
		i->grant = i->stat_grant.generation = i->write_grant.generation = 0;
		known_dir_free(i);
		mirror_free(i);
	}
	if (h->b & MFS_RECALL_ALL)
		i->search_grant = i->attrs_listed_until = i->writer.until = 0;
	return cached;
}

void deleg_forget(struct inode *i)
{
	/* A file's attribute grant expires by itself and need not be returned. */
	const bool granted = i->kernel_caches && (i->grant || inode_is_dir(i));

	name_cache_forget(i);
	known_dir_free(i);
	LOCK_SCOPE(&i->peer->lock);
	mirror_free(i);
	if (granted && i->peer->deleg_on)
		peer_notify_locked(i->peer, &(struct mfs_hdr){.op = MFS_OP_RETURN, .node = i->fh});
}
