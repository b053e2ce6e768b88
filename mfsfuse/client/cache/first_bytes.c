/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A copy for each open file, until it has been read. */
#include "mfsfuse/client/cache/first_bytes.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/cleanup.h"

/* A mapping reads its pages without a look at the attributes, and shall not get old ones. */
#define FRESH_MS 100u
#define KEPT_MAX (32u << 20) /* bytes for all files that are open but not read */

struct first_bytes {
	struct mfs_attr attr;
	uint64_t taken_ms, recalled;
	uint8_t data[];
};

static atomic_size_t kept_bytes;

void first_ask(struct call *c)
{
	if (c->peer->features & MFS_FEATURE_STAT &&
	    (c->fi.flags & (O_ACCMODE | O_TRUNC | O_DIRECT)) == O_RDONLY &&
	    !atomic_load(&c->inode->has_pages) && kept_bytes < KEPT_MAX)
		c->h.flags |= MFS_FLAG_FIRST_BYTES;
}

void first_take(struct file *f, const struct mfs_attr *a, const struct mfs_in *rest)
{
	if (!rest->len || rest->len != a->size)
		return;
	f->first = malloc(sizeof(*f->first) + rest->len);
	if (!f->first)
		return;
	*f->first = (struct first_bytes){*a, cli_now_ms(), f->inode->recalled};
	memcpy(f->first->data, rest->buf, rest->len);
	kept_bytes += rest->len;
}

static void first_bytes_free(struct first_bytes *b)
{
	if (b)
		kept_bytes -= b->attr.size;
	free(b);
}

static bool is_right(const struct first_bytes *b, struct inode *i)
{
	bool recalled;

	pthread_mutex_lock(&i->peer->grants_lock);
	recalled = i->recalled != b->recalled;
	pthread_mutex_unlock(&i->peer->grants_lock);
	return !recalled && cli_now_ms() <= b->taken_ms + FRESH_MS &&
	       inode_is_unchanged(i, &b->attr);
}

static struct first_bytes *swap_first(struct file *f, struct first_bytes *b)
{
	struct first_bytes *old;

	pthread_mutex_lock(&f->peer->lock);
	old = f->first;
	f->first = b;
	pthread_mutex_unlock(&f->peer->lock);
	return old;
}

/* The file may be released as soon as the kernel has the answer, so that comes from a copy. */
bool first_read(const struct call *c,
		void (*answer)(const struct call *c, const uint8_t *data, size_t len))
{
	struct first_bytes *b = swap_first(c->file, NULL);
	const size_t len = b && c->h.a < b->attr.size ? MIN(b->attr.size - c->h.a, c->size) : 0;
	_cleanup_free_ uint8_t *copy = len && is_right(b, c->inode) ? malloc(len) : NULL;

	if (copy)
		memcpy(copy, b->data + c->h.a, len);
	if (copy && c->h.a + len < b->attr.size)
		b = swap_first(c->file, b);
	first_bytes_free(b);
	if (copy)
		answer(c, copy, len);
	return copy;
}

void first_free(struct file *f)
{
	first_bytes_free(steal_ptr(f->first));
}
