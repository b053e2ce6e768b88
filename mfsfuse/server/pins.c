/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each session's pins in a hash table, and in the order of their use; see pins.h. */
#include "mfsfuse/server/pins.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/closer.h"

/* A pin's handle has the device and the inode number. The device's top bits hold the generation. */
#define GENERATION_SHIFT 48

/* This is a hash key, so it must have no padding. */
struct pin_key {
	uint64_t mount;
	uint64_t dev;
	uint64_t ino;
};

/* The session's lock protects its pins. */
struct pin {
	struct pin_key key;
	int fd;
	uint16_t generation; /* counts the files that have had this inode number before */
	unsigned int uses;   /* requests that are using fd */
	UT_hash_handle hh;
	struct pin *prev, *next; /* in order of last use, oldest first */
};

/* The caller of each pin function up to pin_new() holds the session's lock. */

static void pin_drop(struct session *s, struct pin *p)
{
	HASH_DEL(s->pins, p);
	DL_DELETE(s->pins_by_use, p);
	close_later(p->fd);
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
		DL_DELETE(s->pins_by_use, p);
		DL_APPEND(s->pins_by_use, p);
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

static unsigned int count_free_pins(void)
{
	const unsigned int used = atomic_load(&server.pins);

	return used < server.pins_max ? server.pins_max - used : 0;
}

/*
 * Evicts the session's oldest pins until it has fewer than are still free, so that other sessions
 * always get some. The client looks the name up again when it needs an evicted pin.
 */
static bool pin_make_room(struct session *s)
{
	struct pin *p, *next;

	DL_FOREACH_SAFE (s->pins_by_use, p, next) {
		if (HASH_COUNT(s->pins) < count_free_pins())
			return true;
		if (!p->uses)
			pin_drop(s, p);
	}
	return count_free_pins() > 0;
}

static struct pin *pin_new(struct session *s, const struct pin_key *key, uint16_t generation,
			   int fd)
{
	struct pin *p;

	if (!pin_make_room(s))
		return NULL;
	p = calloc(1, sizeof(*p));
	if (!p)
		return NULL;
	p->key = *key;
	p->generation = generation;
	/* A duplicate of an open file would keep it open for writing, and keep its locks. */
	p->fd = fcntl(fd, F_GETFL) & O_PATH ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : reopen_fd(fd, O_PATH);
	if (p->fd >= 0)
		HASH_ADD(hh, s->pins, key, sizeof(p->key), p);
	if (!p->hh.tbl) {
		fd_close(p->fd);
		free(p);
		return NULL;
	}
	DL_APPEND(s->pins_by_use, p);
	atomic_fetch_add(&server.pins, 1);
	return p;
}

int pin_use(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret)
{
	struct pin *p;

	if (fh->len != 16)
		return -ESTALE;
	LOCK_SCOPE(&s->lock);
	p = pin_find(s, fh);
	if (!p)
		return -ESTALE;
	p->uses++;
	ret->pin = p;
	ret->s = s;
	ret->fd = p->fd;
	return 0;
}

void pin_put(struct session *s, struct pin *p)
{
	LOCK_SCOPE(&s->lock);
	p->uses--;
}

int pin_make(struct session *s, uint64_t dev, uint64_t ino, int fd, struct mfs_fh *fh)
{
	const struct pin_key key = pin_key_of(fh->mount, dev, ino);
	uint16_t generation = (uint16_t)(dev >> GENERATION_SHIFT);
	struct pin *p;

	pthread_mutex_lock(&s->lock);
	p = pin_find_key(s, &key);
	if (p && !p->uses && pin_is_outdated(p, fd)) {
		generation = (uint16_t)(p->generation + 1);
		pin_drop(s, steal_ptr(p));
	}
	if (!p)
		p = pin_new(s, &key, generation, fd);
	if (p)
		dev = pin_device(p);
	pthread_mutex_unlock(&s->lock);
	fh->kind = MFS_FH_PIN;
	fh->len = 16;
	memcpy(fh->data, &dev, 8);
	memcpy(fh->data + 8, &ino, 8);
	return p ? 0 : -ENFILE;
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

void pins_each(struct session *s,
	       void (*fn)(void *arg, uint64_t mount, uint64_t dev, uint64_t ino, int fd), void *arg)
{
	for (const struct pin *p = s->pins_by_use; p; p = p->next)
		fn(arg, p->key.mount, pin_device(p), p->key.ino, p->fd);
}

void pins_free(struct session *s)
{
	while (s->pins)
		pin_drop(s, s->pins);
}
