/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the table of inodes with their references, last attributes and last names. The table also
 * tracks whether the kernel's cached pages still match the file, and is rebuilt from the saved
 * state after a restart.
 */
#include "mfsfuse/client/inodes/inodes.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/inodes/inode_places.h"
#include "mfsfuse/client/inodes/kernel_cache.h"

#define ARRIVING_MS 1500u

struct inode_key {
	struct peer *peer;
	struct mfs_fh fh;
};

static_assert(offsetof(struct inode, fh) == offsetof(struct inode, peer) + sizeof(struct peer *),
	      "peer and fh are one key");
#define KEY_LEN (sizeof(struct peer *) + sizeof(struct mfs_fh))

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the tables; see struct inode */
static struct inode *by_id, *by_key;
static void (*on_free)(struct inode *i);

/* Stands for the root and the names in it; it has neither a peer nor a handle. */
static struct inode root = {.id = FUSE_ROOT_ID, .refs = 1, .nlookup = 1};

/* ------------------------------------------------------------------ lifetime */

static void table_remove(struct inode *i)
{
	HASH_DELETE(by_id, by_id, i);
	HASH_DELETE(by_key, by_key, i);
	place_remove(i);
}

static bool table_add(struct inode *i)
{
	HASH_ADD(by_id, by_id, id, sizeof(i->id), i);
	if (!i->by_id.tbl)
		return false;
	HASH_ADD_KEYPTR(by_key, by_key, &i->peer, KEY_LEN, i);
	if (i->by_key.tbl)
		return true;
	HASH_DELETE(by_id, by_id, i);
	return false;
}

static struct inode *find_id(fuse_ino_t id)
{
	struct inode *i = NULL;
	uint64_t key = id;

	if (id == FUSE_ROOT_ID || (id >= CLIENT_INO_LINK && id < CLIENT_INO_FIRST))
		return &root;
	HASH_FIND(by_id, by_id, &key, sizeof(key), i);
	return i;
}

static struct inode *find_key(struct peer *p, const struct mfs_fh *fh)
{
	const struct inode_key key = {.peer = p, .fh = *fh};
	struct inode *i = NULL;

	HASH_FIND(by_key, by_key, &key, KEY_LEN, i);
	return i;
}

static void inode_destroy(struct inode *i)
{
	state_put(STATE_INODES, i->rec);
	free(i->place);
	free(i->target);
	free(i);
}

/* Never reuses a number, not even in a later mount, because file handles contain them. */
static uint64_t next_id(void)
{
	struct state_head *h = state_head();

	if (h->last_id < CLIENT_INO_FIRST) {
		const uint64_t now = (uint64_t)clock_read_nsec(CLOCK_REALTIME);

		/* 2^30 numbers per second: no mount uses them up faster than the clock advances. */
		h->last_id = now / 1000000000 << 30 | now % 1000000000;
	}
	return ++h->last_id;
}

static struct inode *inode_new(struct peer *p, const struct mfs_fh *fh)
{
	struct inode *i = calloc(1, sizeof(*i));

	if (!i)
		return NULL;
	i->rec = state_take(STATE_INODES);
	i->peer = p;
	i->fh = *fh;
	grants_init(&i->grants, &p->term);
	i->id = fh->kind == MFS_FH_ROOT && !p->view ? CLIENT_INO_PEER + p->number : next_id();
	if (!i->rec || !table_add(i)) {
		inode_destroy(i);
		return NULL;
	}
	i->rec->peer = peer_record(p);
	i->rec->fh = *fh;
	i->rec->id = i->id;
	return i;
}

static void count_lookups(struct inode *i, uint64_t n)
{
	i->nlookup += n;
	i->rec->nlookup = i->nlookup;
}

void inodes_on_free(void (*fn)(struct inode *i))
{
	on_free = fn;
}

/* The inode must be out of the tables and have no references. */
static void inode_free(struct inode *i)
{
	on_free(i);
	inode_destroy(i);
}

/*
 * Removes an unreferenced inode from the tables, and returns true if the caller must free it. Needs
 * the lock.
 */
static bool remove_if_unused(struct inode *i)
{
	if (i->nlookup || i->refs)
		return false;
	grants_forget(&i->grants);
	table_remove(i);
	return true;
}

/* Counts a reference to @i, which may be NULL, and returns it. Needs the lock. */
static struct inode *counted(struct inode *i)
{
	if (i)
		i->refs++;
	return i;
}

struct inode *inode_get(fuse_ino_t id)
{
	LOCK_SCOPE(&lock);
	return counted(find_id(id));
}

void inode_ref(struct inode *i)
{
	LOCK_SCOPE(&lock);
	i->refs++;
}

void inode_ref_kernel(struct inode *i)
{
	LOCK_SCOPE(&lock);
	i->referenced_ms = (uint64_t)clock_ms();
	count_lookups(i, 1);
}

void inode_put(struct inode *i)
{
	bool over;

	if (!i)
		return;
	pthread_mutex_lock(&lock);
	assert(i->refs);
	i->refs--;
	over = remove_if_unused(i);
	pthread_mutex_unlock(&lock);
	if (over)
		inode_free(i);
}

void inode_putp(struct inode **i)
{
	inode_put(*i);
}

uid_t inode_user(const struct inode *i)
{
	const uint32_t finder = i && i->rec ? i->rec->finder : 0;

	return finder ? finder - 1 : 0;
}

void inode_forget(fuse_ino_t id, uint64_t count)
{
	struct inode *i;
	bool over = false;

	pthread_mutex_lock(&lock);
	i = find_id(id);
	if (i && i != &root) {
		count_lookups(i, -(count < i->nlookup ? count : i->nlookup));
		over = remove_if_unused(i);
	}
	pthread_mutex_unlock(&lock);
	if (over)
		inode_free(i);
}

/* ------------------------------------------------------------------ names and attributes */

/* A drop is counted before it clears the flag, so the order of these two matters. */
bool inode_may_have_pages(const struct inode *i)
{
	return i->has_pages || i->page_drops;
}

static bool has_only_new_ctime(const struct mfs_attr *old, const struct mfs_attr *now)
{
	return !stamp_is_same_version(stamp_of(old), stamp_of(now)) &&
	       stamp_is_same_data(stamp_of(old), stamp_of(now)) && old->mode == now->mode &&
	       old->uid == now->uid && old->gid == now->gid;
}

/*
 * The kernel drops its pages by itself when it sees another size or mtime. This also compares the
 * ctime, which cannot be set back. @dropped says that the caller makes the
 * kernel drop its pages if this returns false.
 */
static bool update_attr_locked(struct inode *i, const struct mfs_attr *a, bool opened, bool dropped)
{
	const struct stamp s = stamp_of(a), before = stamp_of(&i->attr);
	bool keep = !i->racy;

	i->has_new_ctime |= stamp_is_same_data(before, s) && !stamp_is_same_version(before, s);
	/*
	 * Root's opens on the sealed mount send no request. The kernel notices any other change by
	 * itself, and a drop could make it ignore @a.
	 */
	if (peer_is_sealed(i->peer) && inode_may_have_pages(i) && has_only_new_ctime(&i->attr, a))
		(void)kernel_drop_pages_soon(i, TASK_PAGES, NULL, NULL);
	if (opened && keep)
		keep = i->stamp_known && stamp_is_same_version(i->stamp, s);
	i->racy = a->flags & MFS_ATTR_RECENT || (i->racy && !dropped);
	i->attr = *a;
	i->attr_known = true;
	i->rec->ino = a->ino;
	i->rec->mode = a->mode;
	if (opened || (i->stamp_known && !stamp_is_same_data(i->stamp, s))) {
		i->stamp = s;
		i->stamp_known = true;
	}
	return keep;
}

bool inode_update(struct inode *i, const struct mfs_attr *a, bool opened)
{
	LOCK_SCOPE(&lock);
	return update_attr_locked(i, a, opened, true);
}

void inode_note(struct inode *i, const struct mfs_attr *a)
{
	LOCK_SCOPE(&lock);
	update_attr_locked(i, a, false, false);
}

bool inode_take_new_ctime(struct inode *i)
{
	bool has;

	LOCK_SCOPE(&lock);
	has = i->has_new_ctime;
	i->has_new_ctime = false;
	return has && inode_may_have_pages(i);
}

bool inode_is_racy(const struct inode *i)
{
	LOCK_SCOPE(&lock);
	return i->racy;
}

void inode_doubt_pages(struct inode *i)
{
	LOCK_SCOPE(&lock);
	i->racy = true;
}

void inode_shift_time(struct inode *i, struct stat *st)
{
	LOCK_SCOPE(&lock);
	/* Cycle through three values, which differ from each other and from the true time. */
	i->mtime_shifts = i->mtime_shifts % 3 + 1;
	st->st_mtim.tv_nsec ^= i->mtime_shifts;
}

bool inode_is_unchanged(struct inode *i, struct stamp then)
{
	LOCK_SCOPE(&lock);
	return i->stamp_known && !i->racy && !i->locks && stamp_is_same_version(i->stamp, then);
}

/*
 * The kernel either adds the inode or returns the reference. The time limit covers references that
 * an earlier process counted but never handed over.
 */
bool inode_is_arriving(struct inode *i)
{
	LOCK_SCOPE(&lock);
	return i->nlookup && (uint64_t)clock_ms() < i->referenced_ms + ARRIVING_MS;
}

void inode_changed(struct inode *i)
{
	LOCK_SCOPE(&lock);
	i->stamp_known = false;
}

struct inode *inode_learn(struct peer *p, const struct mfs_attr *a, uint64_t parent,
			  const char *name, bool *ret_known)
{
	struct inode *i;

	LOCK_SCOPE(&lock);
	i = find_key(p, &a->fh);
	if (!i)
		i = inode_new(p, &a->fh);
	if (!i)
		return NULL;
	i->refs++;
	if (ret_known)
		*ret_known = i->nlookup > 0;
	if (!i->nlookup)
		i->kernel_size = a->size;
	count_lookups(i, 1);
	i->referenced_ms = (uint64_t)clock_ms();
	update_attr_locked(i, a, false, false);
	place_set(i, parent, name);
	return i;
}

struct inode *inode_get_with_attr(uint64_t id, struct mfs_attr *ret, bool *ret_known)
{
	struct inode *i;

	LOCK_SCOPE(&lock);
	i = find_id(id);
	if (!i || i == &root || !i->attr_known)
		return NULL;
	*ret = i->attr;
	*ret_known = i->nlookup > 0;
	return counted(i);
}

struct inode *inode_recalled(struct peer *p, const struct mfs_fh *fh, uint64_t number)
{
	struct inode *i;

	LOCK_SCOPE(&lock);
	i = find_key(p, fh);
	if (!i)
		grant_term_recall_unknown(&p->term, number);
	return counted(i);
}

void inodes_forget_recalls(struct peer *p)
{
	struct inode *i, *next;

	LOCK_SCOPE(&p->grants_lock);
	LOCK_SCOPE(&p->lock);
	LOCK_SCOPE(&lock);
	grant_term_reset_recalls(&p->term);
	HASH_ITER (by_id, by_id, i, next) {
		if (i->peer == p)
			grants_reset_recalls(&i->grants);
	}
}

struct inode *inode_find(struct peer *p, const struct mfs_fh *fh)
{
	LOCK_SCOPE(&lock);
	return counted(find_key(p, fh));
}

void inodes_each_cached(struct peer *p, void (*fn)(struct inode *i))
{
	struct inode *i, *next, *list = NULL;

	pthread_mutex_lock(&lock);
	HASH_ITER (by_id, by_id, i, next) {
		if (i->peer != p || !i->kernel_caches)
			continue;
		i->refs++;
		LL_PREPEND2(list, i, next_cached);
	}
	pthread_mutex_unlock(&lock);
	LL_FOREACH_SAFE2(list, i, next, next_cached)
	fn(i);
}

void inodes_each(struct peer *p, void (*fn)(struct inode *i))
{
	struct inode *i, *next;

	LOCK_SCOPE(&lock);
	HASH_ITER (by_id, by_id, i, next) {
		if (i->peer == p)
			fn(i);
	}
}

struct inode *inode_at(uint64_t parent, const char *name)
{
	_cleanup_free_ struct place *place = place_new(parent, name);
	struct inode *i;

	LOCK_SCOPE(&lock);
	i = place ? place_find(place) : NULL;
	return i && i->nlookup ? counted(i) : NULL;
}

void inode_name_deleted(uint64_t parent, const char *name)
{
	_cleanup_inode_ struct inode *i = inode_at(parent, name);

	if (!i)
		return;
	LOCK_SCOPE(&lock);
	place_end(i);
}

bool inode_deleted_attr(struct inode *i, struct mfs_attr *ret)
{
	LOCK_SCOPE(&lock);
	*ret = i->attr;
	ret->nlink = 0;
	return place_is_deleted(i);
}

bool inode_is_at(struct inode *i, uint64_t parent, const char *name)
{
	LOCK_SCOPE(&lock);
	return i->nlookup && i->by_place.tbl && i->place->parent == parent &&
	       strcmp(i->place->name, name) == 0;
}

uint64_t inode_unused_id(void)
{
	LOCK_SCOPE(&lock);
	return next_id();
}

struct inode *inode_parent(struct inode *i)
{
	LOCK_SCOPE(&lock);
	return i->place ? counted(find_id(i->place->parent)) : NULL;
}

bool inode_all_above(const struct inode *i, bool (*test)(const struct inode *dir))
{
	LOCK_SCOPE(&lock);
	/* Places that are out of date can form a loop. */
	for (int depth = 0; depth < PATH_MAX / 2 && i->place; depth++) {
		i = find_id(i->place->parent);
		if (!i || !i->peer || !test(i))
			return false;
		if (i->fh.kind == MFS_FH_ROOT)
			return true;
	}
	return false;
}

struct inode *inode_place(struct inode *i, char ret_name[MFS_NAME_MAX + 1])
{
	struct inode *parent = NULL;

	LOCK_SCOPE(&lock);
	if (i->place && strlen(i->place->name) <= MFS_NAME_MAX)
		parent = find_id(i->place->parent);
	if (parent) {
		parent->refs++;
		strcpy(ret_name, i->place->name);
	}
	return parent;
}

void inode_lock_taken(struct inode *i)
{
	LOCK_SCOPE(&lock);
	i->locks++;
	i->was_locked = true;
}

void inode_locks_over(struct inode *i, unsigned int locks)
{
	LOCK_SCOPE(&lock);
	if (i->locks == locks)
		i->locks = 0;
}

struct inode *inode_of_peer(struct peer *p)
{
	const struct mfs_fh fh = {0};
	struct inode *i;

	LOCK_SCOPE(&lock);
	i = find_key(p, &fh);
	if (!i)
		i = inode_new(p, &fh);
	if (i) {
		i->refs++;
		count_lookups(i, 1);
		if (!i->attr_known)
			i->attr = (struct mfs_attr){.ino = 2, .mode = S_IFDIR | 0755, .nlink = 2};
	}
	return i;
}

struct mfs_attr inode_attr(struct inode *i)
{
	LOCK_SCOPE(&lock);
	return i->attr;
}

bool inode_is_dir(const struct inode *i)
{
	LOCK_SCOPE(&lock);
	return S_ISDIR(i->attr.mode);
}

/* ------------------------------------------------------------------ after a restart */

/* Restores an inode, assuming nothing about the validity of its cached contents. */
static int restore_inode(void *data)
{
	struct inode_rec *rec = data;
	struct inode *i = calloc(1, sizeof(*i));

	if (!i)
		return -ENOMEM;
	i->rec = rec;
	i->id = rec->id;
	i->peer = peer_by_record(rec->peer);
	i->fh = rec->fh;
	i->nlookup = rec->nlookup;
	i->locks = 1;
	i->has_pages = true;
	i->racy = true;
	i->attr = (struct mfs_attr){.ino = rec->ino, .mode = rec->mode, .nlink = 1};
	i->attr.flags = MFS_ATTR_LATE_ERRORS;
	i->attr_known = rec->mode != 0;
	i->kernel_caches = rec->kernel_caches;
	if (!i->peer || !table_add(i)) {
		free(i);
		return -ENOMEM;
	}
	grants_init(&i->grants, &i->peer->term);
	place_restore(i);
	return 0;
}

int inodes_restore(void)
{
	return state_each(STATE_INODES, restore_inode);
}

/* The peers' threads run already, and change the table while they reopen files. */
void inodes_sweep(void)
{
	struct inode *i, *next, *unused = NULL;

	pthread_mutex_lock(&lock);
	HASH_ITER (by_id, by_id, i, next) {
		if (remove_if_unused(i))
			LL_PREPEND2(unused, i, next_cached);
	}
	pthread_mutex_unlock(&lock);
	LL_FOREACH_SAFE2(unused, i, next, next_cached)
	inode_free(i);
}
