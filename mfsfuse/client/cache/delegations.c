/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores the grants in servers' replies, and carries out recalls by invalidating the kernel's
 * caches. See delegations.h.
 */
#include "mfsfuse/client/cache/delegations.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/granted_rights.h"
#include "mfsfuse/client/cache/known_directories.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/sealed/readers.h"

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

static atomic_bool allowed, ready;

void deleg_allow(bool is_allowed)
{
	allowed = is_allowed;
}

/* ------------------------------------------------------------------ invalidations */

/* Acknowledges a recall. The server processes this after our writes to that inode. */
static void acknowledge_recall(struct peer *p, const struct mfs_fh *fh, uint64_t number)
{
	peer_notify(p, &(struct mfs_hdr){.op = MFS_OP_RECALLED, .node = *fh, .a = number});
}

/*
 * Makes the kernel drop the attributes, and the pages from @offset on unless that is negative.
 * Returns false if the kernel does not know the inode yet but may be about to learn it from an
 * older reply.
 */
static bool try_invalidate(struct inode *i, off_t offset)
{
	return fuse_lowlevel_notify_inval_inode(peer_session(i->peer), i->id, offset, 0) !=
		       -ENOENT ||
	       !inode_is_arriving(i);
}

static void invalidate(struct inode *i, off_t offset)
{
	while (!try_invalidate(i, offset))
		usleep(1000);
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
		invalidate(i, drops_pages(inv) ? 0 : -1);
	if (inv->recall_mask & MFS_RECALL_ALL && inv->number && peer_is_sealed(i->peer))
		readers_on_recall(i);
	if (inv->recall_mask & MFS_RECALL_ALL)
		local_open_at_server(i, !inv->deleg_lost);
}

static void invalidation_done(struct invalidation *inv)
{
	/* For a directory, the answer must not wait for a record that waits for a recall itself. */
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
	struct invalidation *inv = (struct invalidation *)(void *)t;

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
		strcpy(inv->name, name);
	peer_work(inv->peer, TASK_DELEG, &inv->t);
	return true;
}

/* ------------------------------------------------------------------ start and loss */

static void done_delegate(struct call *c, struct result *r)
{
	struct peer *p = c->peer;

	pthread_mutex_lock(&p->grants_lock);
	pthread_mutex_lock(&p->lock);
	p->deleg_requested = false;
	if (r->err == 0) {
		p->deleg_on = true;
		p->deleg_min_age = r->h->c;
	}
	pthread_mutex_unlock(&p->lock);
	pthread_mutex_unlock(&p->grants_lock);
	if (r->err == 0)
		peer_kick(p);
}

void deleg_ask(struct peer *p)
{
	struct call *c;
	bool go;

	pthread_mutex_lock(&p->lock);
	go = ready && allowed && p->stream && p->deleg_supported && !p->deleg_on &&
	     !p->deleg_requested && !p->pending_invalidations &&
	     p->reopening == p->reopening_unleased && !p->unswept_drops;
	p->deleg_requested = p->deleg_requested || go;
	pthread_mutex_unlock(&p->lock);
	if (!go)
		return;
	c = call_new_internal(p, MFS_OP_DELEGATE, &(struct mfs_fh){0}, 0);
	if (c) {
		call_send(c, done_delegate);
		return;
	}
	pthread_mutex_lock(&p->lock);
	p->deleg_requested = false; /* the peer's thread will ask again */
	pthread_mutex_unlock(&p->lock);
}

void deleg_connected(struct peer *p, uint64_t features)
{
	pthread_mutex_lock(&p->lock);
	p->deleg_supported = features & MFS_FEATURE_DELEGATIONS;
	p->deleg_requested = false;
	pthread_mutex_unlock(&p->lock);
	deleg_ask(p);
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
	was_on = p->deleg_on;
	p->deleg_on = false;
	p->deleg_generation++;
	pthread_mutex_unlock(&p->lock);
	pthread_mutex_unlock(&p->grants_lock);
	if (was_on)
		inodes_each_cached(p, drop_inode);
}

void deleg_take_over(void)
{
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		inodes_each_cached(p, drop_inode);
	ready = true;
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		deleg_ask(p);
}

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

/*
 * The kernel revalidates a name without the directory's lock, so a lookup can overlap one of our
 * own changes, for which the server sends no recall.
 */
static bool may_predate_own_change(const struct call *c)
{
	LOCK_SCOPE(&c->peer->lock);
	return c->h.op == MFS_OP_LOOKUP && c->inode->dir_changes > c->dir_changes;
}

void deleg_refuse_name(const struct call *c)
{
	/* Lookups overlap, so the kernel may cache the name from the answer to another one. */
	if (c->h.op == MFS_OP_LOOKUP)
		name_cache_revoke(c->inode, c->name);
	else
		name_cache_remove(c->inode, c->name);
}

double deleg_take_name(const struct call *c, const struct result *r, uint64_t child, bool known)
{
	const struct name_user user = {c->h.uid, c->h.gid};

	if ((!child && !client.expires_absence) || may_predate_own_change(c) ||
	    !deleg_granted(r, c->inode, MFS_GRANT_NAME | MFS_GRANT_OWN)) {
		deleg_refuse_name(c);
		return 0.0;
	}
	deleg_open_dir(c->inode, r->h->b);
	name_cache_make_room();
	return name_cache_add(c->inode, c->name, child, known,
			      r->h->b & MFS_GRANT_OWN ? &user : NULL);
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
		(void)try_invalidate(i, -1);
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

/* Returns false if the kernel caches nothing that the recall covers. */
static bool revoke_grants(struct inode *i, const struct mfs_hdr *h, const char *name)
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

/*
 * Dropping only a file's attributes never blocks, so this thread does it: the server relies on that
 * being done before the next reply is processed.
 */
static bool try_recall_at_once(struct inode *i, uint64_t what)
{
	return what == MFS_RECALL_ATTR && !inode_is_dir(i) && try_invalidate(i, -1);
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
	cached = i && revoke_grants(i, h, name);
	pthread_mutex_unlock(&p->grants_lock);
	if (cached && !try_recall_at_once(i, h->b))
		return queue_invalidation(i, h->b, name, h->a, false) ? 0 : -ENOMEM;
	inode_put(i);
	acknowledge_recall(p, &h->node, h->a);
	return 0;
}

static void expire_later(struct inode *dir, const char *name)
{
	deleg_keep(dir);
	name_cache_add(dir, name, 0, false, NULL);
	name_cache_revoke(dir, name);
	inode_ref(dir);
	queue_invalidation(dir, MFS_RECALL_NAME, name, 0, false);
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
	const uint64_t grant = r->h->b & (MFS_GRANT_NAME | MFS_GRANT_OWN);

	if (!c->req || c->h.a & ~(uint64_t)RENAME_NOREPLACE || !deleg_granted(r, c->inode, grant) ||
	    !(r->h->a & grant) || !deleg_is_current(c->inode2, r->h->c))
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

void deleg_drop_link(struct inode *i)
{
	inode_ref(i);
	queue_invalidation(i, MFS_RECALL_ALL, NULL, 0, false);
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
