/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores the grants in servers' replies, answers from them, and ends them; see delegations.h. */
#include "mfsfuse/client/cache/delegations.h"

#include <sys/stat.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/contents.h"
#include "mfsfuse/client/cache/known_directories.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/rules/rights.h"
#include "mfsfuse/client/transport/outbox.h"

struct grant_clock deleg_clock(void)
{
	return (struct grant_clock){
		.now_ms = (uint64_t)clock_ms(),
		.stat_ms = TEST_NUMBER("mfs/stat-seconds", MFS_STAT_SECONDS) * UINT64_C(1000),
		.brief_ms = TEST_NUMBER("mfs/mirror-ms", MFS_MIRROR_MS),
	};
}

/* The saved state must record this before the kernel gets the answer. */
void deleg_keep_locked(struct inode *i)
{
	i->kernel_caches = true;
	i->rec->kernel_caches = true;
}

void deleg_keep(struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	deleg_keep_locked(i);
}

/* ------------------------------------------------------------------ our own changes */

static bool changes_directory(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_MKNOD:
	case MFS_OP_MKDIR:
	case MFS_OP_SYMLINK:
	case MFS_OP_LINK:
	case MFS_OP_UNLINK:
	case MFS_OP_RMDIR:
	case MFS_OP_RENAME:
	case MFS_OP_CREATE:
		return true;
	default:
		return false;
	}
}

/* Needs the peer's lock. */
static void count_change(struct call *c, bool begins)
{
	grant_term_count_change(&c->peer->term, begins);
	if (c->inode && inode_is_dir(c->inode))
		grants_note_dir_change(&c->inode->grants);
	if (c->inode2 && inode_is_dir(c->inode2))
		grants_note_dir_change(&c->inode2->grants);
}

void deleg_call_begins(struct call *c)
{
	LOCK_SCOPE(&c->peer->lock);
	c->dir_changes = c->peer->term.dir_changes;
	if (changes_directory(c)) {
		known_dir_note(c);
		count_change(c, true);
	}
}

void deleg_call_ends(struct call *c)
{
	if (!changes_directory(c))
		return;
	LOCK_SCOPE(&c->peer->lock);
	c->peer->dir_changed_ms = (uint64_t)clock_ms();
	count_change(c, false);
}

/* ------------------------------------------------------------------ replies */

void deleg_take_search(struct inode *dir, struct grant_reply r)
{
	LOCK_SCOPE(&dir->peer->lock);
	if (grants_take_search(&dir->grants, r))
		deleg_keep_locked(dir);
}

void deleg_take_stat(struct inode *i, struct grant_reply r, const struct mfs_attr *a)
{
	LOCK_SCOPE(&i->peer->lock);
	if (grants_take_stat(&i->grants, r, a, deleg_clock()))
		deleg_keep_locked(i);
}

double deleg_attr_seconds(const struct call *c, const struct result *r, struct inode *i,
			  const struct mfs_attr *a)
{
	const struct grant_reply reply = result_grants(c, r);

	if (!S_ISDIR(a->mode)) {
		deleg_take_stat(i, reply, a);
		return grants_are_current(&i->grants, reply.age) ? deleg_attr(i, NULL) : 0.0;
	}
	LOCK_SCOPE(&i->peer->lock);
	if (!grants_take_dir_attr(&i->grants, reply, a, changes_directory(c)))
		return 0.0;
	deleg_keep_locked(i);
	return (double)GRANT_CONTENTS_MS / 1000;
}

/* The kernel loses old attributes before other threads can open the file under the new grant. */
void deleg_take_file(struct file *f, struct grant_reply r, const struct mfs_attr *a)
{
	struct inode *i = f->inode;
	bool drops;

	pthread_mutex_lock(&f->peer->lock);
	drops = grants_note_opened(&i->grants, r, a, f->id);
	if (grants_hold(&i->grants, GRANT_STAT))
		deleg_keep_locked(i);
	pthread_mutex_unlock(&f->peer->lock);
	if (drops)
		kernel_drop_attr(i);
	LOCK_SCOPE(&f->peer->lock);
	if (grants_take_contents(&i->grants, r, a))
		deleg_keep_locked(i);
}

/* ------------------------------------------------------------------ answers */

bool deleg_holds(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return grants_hold(&i->grants, GRANT_CONTENTS);
}

double deleg_attr(struct inode *i, struct mfs_attr *ret)
{
	const struct mfs_attr *a = &i->grants.attr;
	struct grant_clock clock;
	uint64_t ms;

	LOCK_SCOPE(&i->peer->lock);
	clock = deleg_clock();
	ms = grants_attr_ms(&i->grants, clock);
	/* Only a reply of the server can tell the kernel to drop pages whose times prove nothing.
	 */
	if (!ms && i->grants.own_changes && !(inode_may_have_pages(i) && inode_is_racy(i))) {
		ms = own_changes_attr_ms(&i->grants, clock);
		a = &i->grants.own_changes->attr;
	}
	if (ms && ret)
		*ret = *a;
	return (double)ms / 1000;
}

bool deleg_rules_out_acl(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return grants_rule_out_acl(&i->grants, inode_is_dir(i));
}

bool deleg_rules_out_xattrs(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return grants_rule_out_xattrs(&i->grants, deleg_clock());
}

bool deleg_rules_out_capabilities(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return !inode_is_dir(i) && grants_rule_out_capabilities(&i->grants, deleg_clock());
}

bool deleg_was_searchable(const struct inode *dir)
{
	LOCK_SCOPE(&dir->peer->lock);
	return grants_have_held(&dir->grants, GRANT_SEARCH);
}

static bool is_open_to_all(const struct inode *dir)
{
	return grants_hold(&dir->grants, GRANT_SEARCH);
}

bool deleg_may_reach(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return inode_all_above(i, is_open_to_all);
}

bool deleg_may_open(const struct inode *i, uint32_t uid, int flags)
{
	return rights_allow_open(&i->grants, inode_is_dir(i), uid, flags, deleg_clock());
}

bool deleg_may_access(const struct inode *i, uint32_t uid, int mask)
{
	LOCK_SCOPE(&i->peer->lock);
	return rights_allow_access(&i->grants, inode_is_dir(i), uid, mask, deleg_clock());
}

void deleg_keep_entries(struct inode *dir, struct fuse_file_info *fi)
{
	const struct grant_clock clock = deleg_clock();

	LOCK_SCOPE(&dir->peer->lock);
	fi->cache_readdir = grants_hold(&dir->grants, GRANT_CONTENTS);
	fi->keep_cache = fi->cache_readdir && dir->listed_grant_count == dir->grants.dir_grants &&
			 clock.now_ms < dir->listed_until;
	/* Let the next listing renew the files' attributes before they expire. */
	if (fi->cache_readdir && !fi->keep_cache) {
		dir->listed_grant_count = dir->grants.dir_grants;
		dir->listed_until = clock.now_ms + clock.stat_ms / 2;
	}
}

/* ------------------------------------------------------------------ ends */

void deleg_file_closed(struct file *f)
{
	bool drops;

	pthread_mutex_lock(&f->peer->lock);
	drops = grants_note_closed(&f->inode->grants, f->id, deleg_clock());
	pthread_mutex_unlock(&f->peer->lock);
	if (drops)
		kernel_drop_attr(f->inode);
}

bool deleg_revoke(struct inode *i, const struct mfs_hdr *h, const char *name)
{
	const bool ends_attr = h->b & (MFS_RECALL_ATTR | MFS_RECALL_ALL);
	const bool has_name = h->b & MFS_RECALL_NAME && name_cache_revoke(i, name);

	if (h->b & MFS_RECALL_ALL)
		name_cache_revoke_all(i);
	LOCK_SCOPE(&i->peer->lock);
	grants_recall(&i->grants, h->b, h->a);
	if (ends_attr) {
		known_dir_free(i);
		cached_file_end(i);
		contents_drop(i);
	}
	if (h->b & MFS_RECALL_ALL)
		i->attrs_listed_until = 0;
	return ends_attr || has_name;
}

void deleg_forget(struct inode *i)
{
	/* A file's attribute grant expires by itself and need not be returned. */
	const bool is_granted = i->kernel_caches &&
				(grants_have_held(&i->grants, GRANT_CONTENTS) || inode_is_dir(i));

	name_cache_forget(i);
	known_dir_free(i);
	LOCK_SCOPE(&i->peer->lock);
	cached_file_end(i);
	contents_drop(i);
	if (is_granted && i->peer->term.is_on)
		peer_notify_locked(i->peer, &(struct mfs_hdr){.op = MFS_OP_RETURN, .node = i->fh});
}
