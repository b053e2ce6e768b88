/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the table of cached names, answers lookups from it, and expires names in the kernel. See
 * cached_names.h.
 */
#include "mfsfuse/client/cache/cached_names.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/transport/outbox.h"

/* How long the kernel may take to apply an answer that it has received: see cached_names.h. */
#define KERNEL_APPLY_MS 10
#define USER_GRANT_MS 60000u /* as long as the server remembers a user's groups */

struct cached_name {
	struct inode *dir; /* outlives this entry */
	struct name_rec *rec;
	uint64_t child;
	uint64_t known_until;  /* ms until which the kernel may cache it as "known" */
	struct name_user user; /* the user, if it is granted to only one */
	uint64_t user_until;   /* ms until which that user has it; 0: granted to all */
	uint64_t answer;       /* number of the last answer that let the kernel cache it */
	bool revoked;
	struct cached_name *prev, *next;
	UT_hash_handle hh;
	struct {
		uint64_t dir;
		char name[STATE_NAME_MAX + 1];
	} key;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the table and its names */
static struct cached_name *table;
static uint64_t answers;

#define KEY_LEN(name) (sizeof(uint64_t) + strlen(name))

static struct cached_name *find_name(const struct inode *dir, const char *name)
{
	struct cached_name *k = NULL;
	typeof(k->key) key = {.dir = dir->id};

	if (strlen(name) > STATE_NAME_MAX)
		return NULL;
	memcpy(key.name, name, strlen(name));
	HASH_FIND(hh, table, &key, KEY_LEN(name), k);
	return k;
}

static bool insert_name(struct cached_name *k, struct inode *dir, const char *name)
{
	k->dir = dir;
	k->key.dir = dir->id;
	strcpy(k->key.name, name);
	HASH_ADD_KEYPTR(hh, table, &k->key, KEY_LEN(name), k);
	if (!k->hh.tbl)
		return false;
	DL_APPEND(dir->cached_names, k);
	return true;
}

static void drop_name(struct cached_name *k)
{
	HASH_DEL(table, k);
	DL_DELETE(k->dir->cached_names, k);
	state_put(STATE_NAMES, k->rec);
	free(k);
}

static struct cached_name *new_name(struct inode *dir, const char *name)
{
	struct cached_name *k;

	if (strlen(name) > STATE_NAME_MAX)
		return NULL;
	k = calloc(1, sizeof(*k));
	if (!k)
		return NULL;
	k->rec = state_take(STATE_NAMES);
	if (!k->rec || !insert_name(k, dir, name)) {
		state_put(STATE_NAMES, k->rec);
		free(k);
		return NULL;
	}
	strcpy(k->rec->name, name);
	k->rec->dir = dir->id;
	k->rec->id = 1;
	return k;
}

double name_cache_add(struct inode *dir, const char *name, uint64_t child, bool known,
		      const struct name_user *user)
{
	struct cached_name *k;

	LOCK_SCOPE(&lock);
	k = find_name(dir, name);
	if (!k)
		k = new_name(dir, name);
	if (!k)
		return 0.0;
	k->child = child;
	k->answer = ++answers;
	k->revoked = false;
	/* A listing can arrive before the kernel has applied a "known" answer. */
	if (known || k->known_until)
		k->known_until =
			MIN(known ? UINT64_MAX : k->known_until, (uint64_t)clock_ms() + 1000);
	k->user = user ? *user : (struct name_user){0};
	k->user_until = user ? (uint64_t)clock_ms() + USER_GRANT_MS : 0;
	if (user)
		return 0.0;
	return known ? CACHED_KNOWN_SECONDS : CACHED_SECONDS;
}

bool name_cache_move(struct inode *dir, const char *name, struct inode *dir2, const char *name2)
{
	struct cached_name *old, *k = NULL;

	LOCK_SCOPE(&lock);
	old = find_name(dir, name);
	/* A user's right to search one directory does not carry over to another. */
	if (old && old->child && !old->revoked && (!old->user_until || dir == dir2)) {
		k = find_name(dir2, name2);
		k = k ? k : new_name(dir2, name2);
	}
	if (k && k != old) {
		k->child = old->child;
		k->known_until = old->known_until;
		k->user = old->user;
		k->user_until = old->user_until;
		k->answer = ++answers;
		k->revoked = false;
	}
	return k && k != old;
}

void name_cache_make_room(void)
{
	static uint64_t returned; /* the directory whose recall is in flight */
	struct mfs_hdr h = {.op = MFS_OP_RETURN};
	struct peer *p = NULL;

	pthread_mutex_lock(&lock);
	if (HASH_COUNT(table) > STATE_NAMES_MAX / 4 * 3 && table->dir->id != returned) {
		returned = table->dir->id;
		p = table->dir->peer;
		h.node = table->dir->fh;
	}
	pthread_mutex_unlock(&lock);
	if (p)
		peer_notify(p, &h);
}

bool name_cache_has(const struct inode *dir, const char *name)
{
	LOCK_SCOPE(&lock);
	return find_name(dir, name);
}

void name_cache_remove(struct inode *dir, const char *name)
{
	struct cached_name *k;

	LOCK_SCOPE(&lock);
	k = find_name(dir, name);
	if (k)
		drop_name(k);
}

bool name_cache_revoke(struct inode *dir, const char *name)
{
	struct cached_name *k;

	LOCK_SCOPE(&lock);
	k = find_name(dir, name);
	if (k)
		k->revoked = true;
	return k;
}

void name_cache_doubt(struct inode *i)
{
	char name[MFS_NAME_MAX + 1];
	_cleanup_inode_ struct inode *dir =
		S_ISDIR(inode_attr(i).mode) ? NULL : inode_place(i, name);

	if (dir)
		name_cache_revoke(dir, name);
}

void name_cache_revoke_all(struct inode *dir)
{
	struct cached_name *k;

	LOCK_SCOPE(&lock);
	DL_FOREACH (dir->cached_names, k)
		k->revoked = true;
}

void name_cache_forget(struct inode *dir)
{
	LOCK_SCOPE(&lock);
	while (dir->cached_names)
		drop_name(dir->cached_names);
}

/* ------------------------------------------------------------------ the kernel */

/*
 * Makes the kernel look the name up again; the kernel takes the directory's lock for this. The name
 * is expired rather than removed, because removal would unmount whatever is mounted there.
 */
static void notify_expire(const struct inode *dir, const char *name)
{
	fuse_lowlevel_notify_expire_entry(peer_session(dir->peer), dir->id, name, strlen(name));
}

/* The state of a name at the moment when its expiry began. */
struct expiry {
	char name[MFS_NAME_MAX + 1];
	uint64_t answer;
	bool known;
	struct expiry *next;
};

/* Needs the lock. */
static void expiry_begin(struct expiry *e, const struct cached_name *k)
{
	e->answer = k->answer;
	e->known = k->known_until > (uint64_t)clock_ms();
}

/*
 * Drops the name, unless the kernel has learnt it again meanwhile. That counts even if the name is
 * revoked once more, because the next expiry must find it.
 */
static void expiry_end(struct inode *dir, const struct expiry *e)
{
	struct cached_name *k;

	LOCK_SCOPE(&lock);
	k = find_name(dir, e->name);
	if (k && k->revoked && k->answer == e->answer)
		drop_name(k);
}

/* Begins the expiry of the next revoked name. Returns false if there is none. */
static bool next_revoked(struct inode *dir, struct expiry *e)
{
	struct cached_name *k;

	LOCK_SCOPE(&lock);
	DL_SEARCH_SCALAR(dir->cached_names, k, revoked, true);
	if (k) {
		strcpy(e->name, k->key.name);
		expiry_begin(e, k);
	}
	return k;
}

void name_cache_expire(struct inode *dir, const char *name)
{
	struct expiry e = {.known = false};
	const struct cached_name *k;

	strlcpy(e.name, name, sizeof(e.name));
	pthread_mutex_lock(&lock);
	k = find_name(dir, name);
	if (k)
		expiry_begin(&e, k);
	pthread_mutex_unlock(&lock);
	notify_expire(dir, name);
	if (e.known) {
		usleep(KERNEL_APPLY_MS * 1000);
		notify_expire(dir, name);
	}
	expiry_end(dir, &e);
}

/* "Known" names must be expired twice; they share one wait before the second round. */
void name_cache_expire_revoked(struct inode *dir)
{
	struct expiry e, *again = NULL, *copy, *next;

	while (next_revoked(dir, &e)) {
		notify_expire(dir, e.name);
		expiry_end(dir, &e);
		copy = e.known ? malloc(sizeof(*copy)) : NULL;
		if (!copy)
			continue;
		*copy = e;
		LL_PREPEND(again, copy);
	}
	if (again)
		usleep(KERNEL_APPLY_MS * 1000);
	LL_FOREACH_SAFE (again, copy, next) {
		notify_expire(dir, copy->name);
		free(copy);
	}
}

/* ------------------------------------------------------------------ answers */

static bool is_granted_to(const struct cached_name *k, const struct fuse_ctx *user)
{
	return !k->user_until || (k->user.uid == user->uid && k->user.gid == user->gid &&
				  (uint64_t)clock_ms() < k->user_until);
}

bool name_cache_answer(fuse_req_t req, struct inode *dir, const char *name)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct cached_name *k;
	struct mfs_attr a;
	double name_seconds = CACHED_SECONDS, attr_seconds;
	bool known;

	/* Hold the lock until the answer is sent, so that a later revocation follows the answer. */
	LOCK_SCOPE(&lock);
	k = find_name(dir, name);
	if (!k || k->revoked || !is_granted_to(k, fuse_req_ctx(req)))
		return false;
	if (!k->child) {
		reply_absent(req, k->user_until ? 0.0 : CACHED_SECONDS);
		return true;
	}
	i = inode_get_with_attr(k->child, &a, &known);
	/* The kernel would trust the size in the answer, so a file's must be delegated. */
	if (!i || (!S_ISDIR(a.mode) && !S_ISLNK(a.mode) && deleg_attr(i, &a) <= 0))
		return false;
	inode_ref_kernel(i);
	attr_seconds = deleg_attr(i, &a);
	if (known) {
		k->known_until = (uint64_t)clock_ms() + 1000;
		name_seconds = CACHED_KNOWN_SECONDS;
	}
	denied_remove(fuse_req_ctx(req)->uid, i);
	/*
	 * A recall of the attributes cannot race with this: the kernel ignores attributes that it
	 * requested before an invalidation.
	 */
	reply_entry_cached(req, i, &a, k->user_until ? 0.0 : name_seconds, attr_seconds);
	return true;
}

/* ------------------------------------------------------------------ after a restart */

static int restore_name(void *data)
{
	struct name_rec *rec = data;
	_cleanup_inode_ struct inode *dir = inode_get(rec->dir);
	struct cached_name *k;

	rec->name[STATE_NAME_MAX] = '\0';
	if (!dir || !dir->peer) {
		state_put(STATE_NAMES, rec);
		return 0;
	}
	k = calloc(1, sizeof(*k));
	if (!k || !insert_name(k, dir, rec->name)) {
		free(k);
		return -ENOMEM;
	}
	k->rec = rec;
	k->revoked = true;
	k->known_until = UINT64_MAX;
	return 0;
}

int name_cache_restore(void)
{
	return state_each(STATE_NAMES, restore_name);
}
