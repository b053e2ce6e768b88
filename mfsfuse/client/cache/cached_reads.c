/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements cached_reads.h. */
#include "mfsfuse/client/cache/cached_reads.h"

#include <fcntl.h>

#include "common/cleanup.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/cache/contents.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/kept_pages.h"

/* A mapping reads pages without checking the attributes, and must not get stale ones. */
#define FIRST_BYTES_MS 100

static struct contents_key key_of(const struct file *f)
{
	return (struct contents_key){
		.inode = f->inode, .kind = CONTENTS_FIRST_BYTES, .index = f->id};
}

void first_bytes_ask(struct call *c)
{
	const bool keeps_pages = c->inode->has_pages && deleg_holds(c->inode);

	if ((c->fi.flags & (O_ACCMODE | O_TRUNC | O_DIRECT)) == O_RDONLY && !keeps_pages &&
	    !cached_file_exists(c->inode))
		c->h.flags |= MFS_FLAG_FIRST_BYTES;
}

void first_bytes_take(struct file *f, const struct mfs_attr *a, const struct unpacker *rest)
{
	if (!rest->len || rest->len != a->size)
		return;
	f->first_stamp = stamp_of(a);
	f->has_first_bytes = contents_put(key_of(f), rest->data, rest->len, FIRST_BYTES_MS);
}

void first_bytes_free(struct file *f)
{
	if (atomic_exchange(&f->has_first_bytes, false))
		contents_remove(key_of(f));
}

/* They serve until the kernel has read their end. */
static uint8_t *read_first_bytes(const struct call *c, size_t *ret_len)
{
	struct file *f = c->file;
	size_t len = 0;
	_cleanup_free_ uint8_t *copy = contents_read(key_of(f), c->h.a, c->size, &len);
	const bool is_valid =
		len && inode_is_unchanged(f->inode, f->first_stamp) && kept_pages_is_current(f);

	if (!is_valid || c->h.a + len == f->first_stamp.size)
		first_bytes_free(f);
	if (!is_valid)
		return NULL;
	*ret_len = len;
	return steal_ptr(copy);
}

uint8_t *cached_read(const struct call *c, bool fills_pages, size_t *ret_len)
{
	uint8_t *copy = cached_file_read(c, ret_len);

	if (copy || !fills_pages || !c->file->has_first_bytes)
		return copy;
	return read_first_bytes(c, ret_len);
}
