/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each session's pins in a hash table, and in the order of their use; see pins.h. */
#include "mfsfuse/server/session/pins.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/rights/file_user.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/closer.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/wire/hash_table.h"

/* A pin's handle has the device and the inode number. The device's top bits hold the generation. */
#define GENERATION_SHIFT 48

/* This is a hash key, so it must have no padding. */
struct pin_key {
	uint64_t mount;
	uint64_t dev;
	uint64_t ino;
};

/* The session's lock protects its pins, and these. */
struct pin_user {
	uid_t uid;
	unsigned int count;
	struct pin *by_use; /* the pins that this user's requests have made, oldest first */
	struct pin_user *next;
};

struct pin {
	struct pin_user *user;
	struct pin_key key;
	int fd;
	union nfs_handle *handle; /* as in struct pin_target */
	uint16_t generation;      /* counts the files that have had this inode number before */
	unsigned int uses;        /* requests that are using fd */
	UT_hash_handle hh;
	struct pin *prev, *next; /* in order of last use, oldest first */
};

static atomic_bool has_seen_nfs;

/* The caller of each pin function up to pin_new() holds the session's lock. */

static void pin_drop(struct session *s, struct pin *p)
{
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): each pin is in the table */
	HASH_DEL(s->pins, p);
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): each pin is in the list */
	DL_DELETE(p->user->by_use, p);
	p->user->count--;
	close_later(p->fd);
	free(p->handle);
	free(p);
	atomic_fetch_sub(&server.pins, 1);
}

static struct pin_key pin_key_of(uint64_t mount, uint64_t dev, uint64_t ino)
{
	return (struct pin_key){mount, dev & ((1ull << GENERATION_SHIFT) - 1), ino};
}

static uint64_t pin_device(const struct pin *p)
{
	return p->key.dev | (uint64_t)p->generation << GENERATION_SHIFT;
}

static struct pin *pin_find_key(struct session *s, const struct pin_key *key)
{
	struct pin *p = NULL;

	HASH_FIND(hh, s->pins, key, sizeof(*key), p);
	if (p) {
		DL_DELETE(p->user->by_use, p);
		DL_APPEND(p->user->by_use, p);
	}
	return p;
}

static struct pin *pin_find(struct session *s, const struct mfs_fh *fh)
{
	struct pin_key key;
	uint64_t dev, ino;
	struct pin *p;

	memcpy(&dev, fh->data, 8);
	memcpy(&ino, fh->data + 8, 8);
	key = pin_key_of(fh->mount, dev, ino);
	p = pin_find_key(s, &key);
	return p && pin_device(p) == dev ? p : NULL;
}

/*
 * True if the pinned file is gone, and @fd is a later one with its inode number. A pin cannot keep
 * a file alive on the server of NFS or FUSE. Asks that server only if the cached attributes differ.
 */
static bool pin_is_outdated(const struct pin *p, int fd)
{
	const unsigned int mask = STATX_NLINK | STATX_CTIME;
	struct statx old, new;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, mask, &new) < 0 || !new.stx_nlink)
		return false;
	if (statx(p->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, mask, &old) == 0 &&
	    old.stx_nlink == new.stx_nlink &&
	    old.stx_ctime.tv_sec == new.stx_ctime.tv_sec &&old.stx_ctime.tv_nsec ==
		    new.stx_ctime.tv_nsec)
		return false;
	if (statx(p->fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, mask, &old) < 0)
		return errno == ESTALE || errno == ENOENT;
	return !old.stx_nlink;
}

static bool pin_is_other_file(const struct pin *p, const struct pin_target *t)
{
	union nfs_handle old, new;

	if (!p->handle && !t->handle)
		return pin_is_outdated(p, t->fd);
	return (!p->handle && nfs_handle_of(p->fd, &old) < 0) ||
	       (!t->handle && nfs_handle_of(t->fd, &new) < 0) ||
	       memcmp((p->handle ? p->handle : &old)->bytes, (t->handle ? t->handle : &new)->bytes,
		      sizeof(old)) != 0;
}

static unsigned int count_free_pins(void)
{
	const unsigned int used = atomic_load(&server.pins);
	const unsigned int max = TEST_NUMBER("mfsd/pins", server.pins_max);

	return used < max ? max - used : 0;
}

/* Returns the oldest idle pin of the user who has most, or NULL. */
static struct pin *find_victim(const struct session *s)
{
	struct pin *victim = NULL, *p;

	for (const struct pin_user *u = s->pin_users; u; u = u->next) {
		if (victim && u->count <= victim->user->count)
			continue;
		DL_SEARCH_SCALAR(u->by_use, p, uses, 0);
		victim = p ? p : victim;
	}
	return victim;
}

/*
 * Evicts pins until the session has fewer than are still free, so that other sessions always get
 * some. The client looks the name up again when it needs an evicted pin.
 */
static bool pin_make_room(struct session *s)
{
	struct pin *p;

	while (HASH_COUNT(s->pins) >= count_free_pins() && (p = find_victim(s)))
		pin_drop(s, p);
	return count_free_pins() > 0;
}

/* Finds or adds the user for whom this thread acts. */
static struct pin_user *get_user(struct session *s)
{
	const uid_t uid = file_user_uid();
	struct pin_user *u;

	LL_SEARCH_SCALAR(s->pin_users, u, uid, uid);
	if (!u && (u = calloc(1, sizeof(*u)))) {
		u->uid = uid;
		LL_PREPEND(s->pin_users, u);
	}
	return u;
}

static struct pin *pin_new(struct session *s, const struct pin_key *key, uint16_t generation,
			   const struct pin_target *t)
{
	struct pin_user *user = get_user(s);
	const int fd = t->fd;
	struct pin *p;

	if (!user || !pin_make_room(s))
		return NULL;
	p = calloc(1, sizeof(*p));
	if (!p)
		return NULL;
	p->key = *key;
	p->generation = generation;
	/* A duplicate of an open file would keep it open for writing, and keep its locks. */
	p->fd = t->handle || fcntl(fd, F_GETFL) & O_PATH ? fcntl(fd, F_DUPFD_CLOEXEC, 0)
							 : reopen_fd(fd, O_PATH);
	p->handle = t->handle ? malloc(sizeof(*p->handle)) : NULL;
	if (p->handle) {
		*p->handle = *t->handle;
		has_seen_nfs = true;
	}
	if (p->fd >= 0 && (p->handle || !t->handle))
		HASH_ADD(hh, s->pins, key, sizeof(p->key), p);
	if (!p->hh.tbl) {
		fd_close(p->fd);
		free(p->handle);
		free(p);
		return NULL;
	}
	p->user = user;
	user->count++;
	DL_APPEND(user->by_use, p);
	atomic_fetch_add(&server.pins, 1);
	return p;
}

int pin_open(struct session *s, const struct mfs_fh *fh, struct pin **ret_pin)
{
	struct pin_copy copy;

	{
		LOCK_SCOPE(&s->lock);
		struct pin *p = fh->len == 16 ? pin_find(s, fh) : NULL;

		if (!p)
			return -ESTALE;
		if (!p->handle) {
			p->uses++;
			*ret_pin = p;
			return p->fd;
		}
		/* On NFS, a new file with its inode number may replace the pin at any time. */
		copy.handle = *p->handle;
		copy.fd = fcntl(p->fd, F_DUPFD_CLOEXEC, 0);
		if (copy.fd < 0)
			return -errno;
	}
	return pin_copy_open(&copy);
}

int pin_copy(struct session *s, const struct mfs_fh *fh, struct pin_copy *ret)
{
	const struct pin *p;

	LOCK_SCOPE(&s->lock);
	p = pin_find(s, fh);
	if (!p)
		return -ESTALE;
	*ret = (struct pin_copy){.fd = fcntl(p->fd, F_DUPFD_CLOEXEC, 0)};
	if (p->handle)
		ret->handle = *p->handle;
	return ret->fd < 0 ? -errno : 0;
}

int pin_copy_open(struct pin_copy *copy)
{
	_cleanup_fd_ int fd = steal_fd(&copy->fd);

	if (!copy->handle.fh.handle_bytes)
		return steal_fd(&fd);
	return nfs_handle_open(fd, &copy->handle);
}

void pin_put(struct session *s, struct pin *p)
{
	LOCK_SCOPE(&s->lock);
	p->uses--;
}

static struct mfs_fh pin_handle(const struct pin *p)
{
	struct mfs_fh fh = {.mount = p->key.mount, .kind = MFS_FH_PIN, .len = 16};
	const uint64_t dev = pin_device(p);

	memcpy(fh.data, &dev, 8);
	memcpy(fh.data + 8, &p->key.ino, 8);
	return fh;
}

int pin_make(struct session *s, const struct pin_target *t, struct mfs_fh *ret)
{
	const struct pin_key key = pin_key_of(t->mount, t->dev, t->ino);
	uint16_t generation = (uint16_t)(t->dev >> GENERATION_SHIFT);
	struct pin *p;

	LOCK_SCOPE(&s->lock);
	p = pin_find_key(s, &key);
	if (p && !p->uses) {
		generation = (uint16_t)(p->generation + pin_is_other_file(p, t));
		if (generation != p->generation || (t->handle && !p->handle))
			pin_drop(s, steal_ptr(p));
	}
	if (!p)
		p = pin_new(s, &key, generation, t);
	if (!p)
		return -ENFILE;
	*ret = pin_handle(p);
	return 0;
}

bool pin_find_nfs(struct session *s, const struct pin_target *t, struct mfs_fh *ret)
{
	const struct pin_key key = pin_key_of(t->mount, t->dev, t->ino);
	const struct pin *p;

	LOCK_SCOPE(&s->lock);
	p = pin_find_key(s, &key);
	if (!p || !p->handle || (t->handle && pin_is_other_file(p, t)))
		return false;
	*ret = pin_handle(p);
	return true;
}

bool pin_find_nfs_entry(struct session *s, const struct mfs_fh *fh, int dir, const char *name,
			struct mfs_fh *ret, bool *ret_is_empty)
{
	const int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
	struct statx st;

	if (fh->kind != MFS_FH_PIN || !has_seen_nfs ||
	    statx(dir, name, flags, STATX_INO | STATX_SIZE, &st) < 0)
		return false;
	*ret_is_empty = !st.stx_size;
	return pin_find_nfs(s, &(struct pin_target){fh->mount, file_dev(&st), st.stx_ino, -1, NULL},
			    ret);
}

void pin_forget(struct session *s, const struct mfs_fh *fh)
{
	struct pin *p;

	if (fh->kind != MFS_FH_PIN || fh->len != 16)
		return;
	LOCK_SCOPE(&s->lock);
	p = pin_find(s, fh);
	if (p && !p->uses)
		pin_drop(s, p);
}

void pins_each(struct session *s, void (*fn)(void *arg, const struct pin_target *t), void *arg)
{
	for (const struct pin *p = s->pins; p; p = p->hh.next)
		fn(arg,
		   &(struct pin_target){p->key.mount, pin_device(p), p->key.ino, p->fd, p->handle});
}

void pins_free(struct session *s)
{
	while (s->pins)
		pin_drop(s, s->pins);
	while (s->pin_users) {
		_cleanup_free_ struct pin_user *u = s->pin_users;

		s->pin_users = u->next;
	}
}
