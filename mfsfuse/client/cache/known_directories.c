/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers the hashes of all names that a directory may have. See known_directories.h. */
#include "mfsfuse/client/cache/known_directories.h"

#include <stdlib.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/wire/name_set.h"

/*
 * The server reports a local change only after the fact. A job with a log cannot hear of it sooner.
 * Other programs can, so we answer them only during a burst of our own changes.
 */
#define BUSY_MS TEST_NUMBER("mfs/busy-ms", 10)
#define CREATIONS_BEFORE_LISTING 3
#define LISTING_BYTES_MAX (64u << 10)

struct known_dir {
	enum { DIR_UNLISTED, DIR_LISTED, DIR_NEW } state;
	uint32_t uid;
	uint64_t creations;
	uint64_t listing; /* the xid of its only listing */
	struct nameset names;
};

static struct known_dir *valid_dir(const struct inode *dir)
{
	struct known_dir *k = dir->known_dir;

	return k && grants_hold(&dir->grants, GRANT_ALL_NAMES) && !k->names.all ? k : NULL;
}

static struct known_dir *start_tracking(struct inode *dir, uint32_t uid)
{
	known_dir_free(dir);
	dir->known_dir = malloc(sizeof(*dir->known_dir));
	if (dir->known_dir)
		*dir->known_dir = (struct known_dir){.uid = uid};
	return dir->known_dir;
}

void known_dir_begin(struct inode *dir, struct grant_reply r, uint32_t uid)
{
	LOCK_SCOPE(&dir->peer->lock);
	if (!grants_take_empty(&dir->grants, r))
		return;
	deleg_keep_locked(dir);
	if (start_tracking(dir, uid))
		dir->known_dir->state = DIR_NEW;
}

void known_dir_note(const struct call *c)
{
	if (c->inode->known_dir)
		nameset_add(&c->inode->known_dir->names, c->name);
	if (c->h.op == MFS_OP_RENAME && c->inode2->known_dir)
		nameset_add(&c->inode2->known_dir->names, call_second_name(c));
}

void known_dir_free(struct inode *dir)
{
	if (dir->known_dir)
		nameset_clear(&dir->known_dir->names);
	free(steal_ptr(dir->known_dir));
}

/* ------------------------------------------------------------------ listing */

void known_dir_take_listing(struct call *c, struct result *r)
{
	char name[MFS_NAME_MAX + 1];
	struct known_dir *k;
	struct mfs_dirent e;
	int n;

	LOCK_SCOPE(&c->peer->lock);
	k = valid_dir(c->inode);
	if (!k || k->listing != c->h.xid || r->err || !r->h->a)
		return;
	while ((n = mfs_get_dirent(&r->in, &e)) > 0)
		if (mfs_parse_name(e.name, e.name_len, name) == 0)
			nameset_add(&k->names, name);
	if (n == 0)
		k->state = DIR_LISTED;
}

/* The attributes lapse when a change of ours begins, so each later one gets into the set. */
static struct call *count_creation(const struct call *c)
{
	struct known_dir *k;
	struct call *listing;

	LOCK_SCOPE(&c->peer->lock);
	k = valid_dir(c->inode);
	if ((!k || k->uid != c->h.uid) && grants_take_all_names(&c->inode->grants))
		k = start_tracking(c->inode, c->h.uid);
	if (!k || k->uid != c->h.uid || k->state != DIR_UNLISTED ||
	    ++k->creations != CREATIONS_BEFORE_LISTING)
		return NULL;
	listing = call_new(NULL, MFS_OP_READDIR, c->inode, 0);
	k->listing = listing ? listing->h.xid : 0;
	return listing;
}

struct call *known_dir_count(const struct call *c)
{
	struct call *listing = count_creation(c);

	if (!listing)
		return NULL;
	listing->h.uid = c->h.uid;
	listing->h.gid = c->h.gid;
	listing->h.b = LISTING_BYTES_MAX;
	return listing;
}

/* ------------------------------------------------------------------ answers */

static bool lacks_name(const struct inode *dir, const char *name, uint32_t uid)
{
	const struct known_dir *k = valid_dir(dir);

	return k && k->state != DIR_UNLISTED && k->uid == uid && !nameset_has(&k->names, name);
}

bool known_dir_is_new(const struct inode *dir)
{
	return dir->known_dir && dir->known_dir->state == DIR_NEW;
}

bool known_dir_is_being_filled(const struct inode *dir, const char *name, uint32_t uid)
{
	return known_dir_is_new(dir) && lacks_name(dir, name, uid) &&
	       (uint64_t)clock_ms() <= dir->peer->dir_changed_ms + BUSY_MS;
}

bool known_dir_rules_out(struct inode *dir, const char *name, uint32_t uid, bool has_log)
{
	LOCK_SCOPE(&dir->peer->lock);
	if (known_dir_is_being_filled(dir, name, uid)) {
		/* git looks for all its files before it creates the first. */
		dir->peer->dir_changed_ms = (uint64_t)clock_ms();
		return true;
	}
	if (!has_log || !lacks_name(dir, name, uid))
		return false;
	/* A second lookup asks home, whose answer the kernel can cache. */
	nameset_add(&dir->known_dir->names, name);
	return true;
}
