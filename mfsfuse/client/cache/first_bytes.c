/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the contents that came with OPEN until the open file has been read. See first_bytes.h. */
#include "mfsfuse/client/cache/first_bytes.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/kept_pages.h"
#include "mfsfuse/client/cache/mirrors.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/transport/peers.h"

/*
 * The contents expire because a mapping reads pages without checking the attributes, and must not
 * get stale ones.
 */
#define FRESH_MS 100u
#define TOTAL_MAX (32u << 20) /* bytes for all files that are open but unread */

struct first_bytes {
	struct mfs_attr attr;
	uint64_t taken_ms, last_recall;
	uint8_t data[];
};

static atomic_size_t total_bytes;

void first_bytes_ask(struct call *c)
{
	const bool keeps_pages = c->inode->has_pages && deleg_holds(c->inode);

	if (c->peer->features & MFS_FEATURE_STAT &&
	    (c->fi.flags & (O_ACCMODE | O_TRUNC | O_DIRECT)) == O_RDONLY && !keeps_pages &&
	    !mirror_exists(c->inode) && total_bytes < TOTAL_MAX)
		c->h.flags |= MFS_FLAG_FIRST_BYTES;
}

void first_bytes_take(struct file *f, const struct mfs_attr *a, const struct unpacker *rest)
{
	if (!rest->len || rest->len != a->size)
		return;
	f->first_bytes = malloc(sizeof(*f->first_bytes) + rest->len);
	if (!f->first_bytes)
		return;
	*f->first_bytes =
		(struct first_bytes){*a, (uint64_t)clock_ms(), f->inode->grants.last_recall};
	memcpy(f->first_bytes->data, rest->data, rest->len);
	total_bytes += rest->len;
}

static void free_contents(struct first_bytes *b)
{
	if (b)
		total_bytes -= b->attr.size;
	free(b);
}

static bool is_still_valid(const struct first_bytes *b, const struct file *f)
{
	struct inode *i = f->inode;
	bool recalled;

	pthread_mutex_lock(&i->peer->grants_lock);
	recalled = i->grants.last_recall != b->last_recall;
	pthread_mutex_unlock(&i->peer->grants_lock);
	return !recalled && (uint64_t)clock_ms() <= b->taken_ms + FRESH_MS &&
	       inode_is_unchanged(i, &b->attr) && kept_pages_is_current(f);
}

static struct first_bytes *swap_first(struct file *f, struct first_bytes *b)
{
	struct first_bytes *old;

	LOCK_SCOPE(&f->peer->lock);
	old = f->first_bytes;
	f->first_bytes = b;
	return old;
}

/* Answers from a copy, because the file may be released as soon as the kernel has the answer. */
bool first_bytes_read(const struct call *c,
		      void (*answer)(const struct call *c, const uint8_t *data, size_t len))
{
	struct first_bytes *b = swap_first(c->file, NULL);
	const size_t len = b && c->h.a < b->attr.size ? MIN(b->attr.size - c->h.a, c->size) : 0;
	_cleanup_free_ uint8_t *copy = len && is_still_valid(b, c->file) ? malloc(len) : NULL;

	if (copy)
		memcpy(copy, b->data + c->h.a, len);
	if (copy && c->h.a + len < b->attr.size)
		b = swap_first(c->file, b);
	free_contents(b);
	if (copy)
		answer(c, copy, len);
	return copy;
}

void first_bytes_free(struct file *f)
{
	free_contents(steal_ptr(f->first_bytes));
}
