/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations of mosix-mfs on the contents of open files: read, write, fsync, fallocate, lseek
 * and copy_file_range.
 */
#include "mfsfuse/client/ops/data.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/user_shares.h"
#include "mfsfuse/client/cache/cached_reads.h"
#include "mfsfuse/client/cache/kept_pages.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/lock_notices.h"
#include "mfsfuse/client/inodes/lock_table.h"
#include "mfsfuse/client/inodes/unsynced.h"
#include "mfsfuse/client/inodes/write_errors.h"
#include "mfsfuse/client/ops/early_writes.h"
#include "mfsfuse/client/ops/shared_pages.h"

/* A write up to this size costs us little more than its thread costs the user. */
#define WRITE_UNIT (64u << 10)
#define UNITS_PER_MIB 16

/* Returns true for I/O through the page cache. The kernel sets a lock owner only for direct I/O. */
static bool uses_page_cache(const struct fuse_file_info *fi)
{
	return fi->lock_owner == 0;
}

static void answer_read(const struct call *c, const uint8_t *data, size_t len)
{
	usage_count(c->pid, c->peer, len, 0);
	if (uses_page_cache(&c->fi) && len < c->size)
		kernel_size_lower(c->inode, c->h.a + len);
	if (uses_page_cache(&c->fi))
		pages_take(c->inode, c->h.uid, c->h.a, data, len, c->size);
	fuse_reply_buf(c->req, (const char *)data, len);
}

void done_read(struct call *c, struct result *r)
{
	if (r->err == 0 && r->in.len > c->size)
		r->err = EIO;
	pages_take_alone(c, r);
	if (r->err || !c->req)
		done_err(c, r);
	else
		answer_read(c, r->in.data, r->in.len);
}

void client_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
	struct call *c = call_new_file(req, MFS_OP_READ, fi, 0);
	_cleanup_free_ uint8_t *cached = NULL;
	size_t len;

	if (!c)
		return;
	kept_pages_opened(c->file);
	c->size = size < MFS_DATA_MAX ? size : MFS_DATA_MAX;
	c->h.a = (uint64_t)off;
	c->h.b = c->size;
	c->fi = *fi;
	if (uses_page_cache(fi))
		pages_expect(c->inode);
	if (uses_page_cache(fi) && pages_ask_alone(c)) {
		local_call(c, done_read);
		return;
	}
	cached = cached_read(c, uses_page_cache(fi), &len);
	if (cached) {
		answer_read(c, cached, len);
		call_free(c);
	} else {
		local_call(c, done_read);
	}
}

static void done_write(struct call *c, struct result *r)
{
	inode_changed(c->inode);
	if (r->err == 0 && r->h->a > c->size)
		r->err = EIO;
	if (c->h.op == MFS_OP_WRITE)
		early_write_ended(c, r);
	/* Only the kernel's own write-back has no caller. */
	if (r->err && c->req && !c->pid)
		write_error_of_pages(c, r->err);
	if (r->err || !c->req) {
		done_err(c, r);
		return;
	}
	if (r->h->flags & MFS_FLAG_TORN && uses_page_cache(&c->fi))
		lock_notices_torn_append(c->file->rec->job, c->inode);
	/* A copy within a node transfers no data, so it is not counted. */
	if (c->h.op == MFS_OP_WRITE)
		usage_count(c->pid, c->peer, 0, r->h->a);
	else if (r->h->a)
		kernel_size_raise(c->inode, c->h.c + r->h->a);
	fuse_reply_write(c->req, r->h->a);
}

void client_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
		  struct fuse_file_info *fi)
{
	struct file *f = file_of(fi);
	struct call *c;

	if (f && !f->err && fi->writepage &&
	    pages_write_back(req, f, (uint64_t)off, (const uint8_t *)buf, size))
		return;
	if (f && !fi->writepage && early_write_intercept(req, f, size))
		return;
	c = call_new_file(req, MFS_OP_WRITE, fi, size);
	if (!c)
		return;
	/* The kernel bounds its own write-back, whose refusal would lose data. */
	if (size > WRITE_UNIT && !fi->writepage) {
		if (share_is_used_up(SHARE_OF_WRITES, c->h.uid, UNITS_PER_MIB)) {
			call_refuse(c, ENOMEM);
			return;
		}
		for (; (size_t)c->write_units * WRITE_UNIT < size; c->write_units++)
			share_add(SHARE_OF_WRITES, c->h.uid);
	}
	if (uses_page_cache(fi) && !fi->writepage)
		pages_take_written(c->inode, c->h.uid, (uint64_t)off, (const uint8_t *)buf, size);
	if (!fi->writepage)
		c->h.flags |= fi->flags & O_APPEND ? MFS_FLAG_APPENDS : MFS_FLAG_POSITIONED;
	if (c->h.flags & MFS_FLAG_APPENDS)
		c->inode->appended_ms = clock_ms();
	kernel_size_raise(c->inode, (uint64_t)off + size);
	c->size = size;
	c->fi = *fi;
	c->h.a = (uint64_t)off;
	pack_raw(&c->out, buf, size);
	if (uses_page_cache(fi))
		local_call(c, done_write);
	else
		early_write_send(c, fi->flags, done_write);
}

static bool is_locked(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return lock_table_has_any(i);
}

/*
 * After msync(2), others may write the same bytes. If the pages stayed, a later store of what they
 * hold now would look like none. Programs that hold a lock get new pages at their next lock.
 */
static void done_fsync(struct call *c, struct result *r)
{
	if (!r->err && c->req)
		r->err = write_error_take(c->file);
	if (!r->err && c->req && !unsynced_confirm(c->file, c->off))
		r->err = EIO;
	if (!r->err && c->req && page_copies_count(c->inode) && !is_locked(c->inode))
		pages_drop_and_answer(c->inode, c->req);
	else
		done_err(c, r);
}

void client_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
	struct call *c;

	if (!fi->fh) {
		fuse_reply_err(req, 0); /* the root */
		return;
	}
	c = call_new_file(req, MFS_OP_FSYNC, fi, 0);
	if (!c)
		return;
	c->h.a = datasync != 0;
	c->off = unsynced_count(c->inode);
	local_call(c, done_fsync);
}

static void done_fallocate(struct call *c, struct result *r)
{
	inode_changed(c->inode);
	if (!r->err && c->req && c->h.a & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE))
		page_copies_zero(c->inode, c->h.b, c->h.b + c->h.c);
	done_err(c, r);
}

void client_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t len,
		      struct fuse_file_info *fi)
{
	struct call *c = call_new_file(req, MFS_OP_FALLOCATE, fi, 0);

	if (!c)
		return;
	c->h.a = (uint32_t)mode;
	c->h.b = (uint64_t)off;
	c->h.c = (uint64_t)len;
	local_call(c, done_fallocate);
}

static void done_lseek(struct call *c, struct result *r)
{
	if (r->err || !c->req)
		done_err(c, r);
	else
		fuse_reply_lseek(c->req, (off_t)r->h->a);
}

void client_lseek(fuse_req_t req, fuse_ino_t ino, off_t off, int whence, struct fuse_file_info *fi)
{
	struct call *c = call_new_file(req, MFS_OP_LSEEK, fi, 0);

	if (!c)
		return;
	c->h.a = (uint64_t)off;
	c->h.b = (uint64_t)whence;
	local_call(c, done_lseek);
}

static bool is_mappable_by_others(const struct file *f)
{
	return f->inode->mappable_rw > ((f->flags & O_ACCMODE) == O_RDWR);
}

void client_copy(fuse_req_t req, fuse_ino_t ino_in, off_t off_in, struct fuse_file_info *fi_in,
		 fuse_ino_t ino_out, off_t off_out, struct fuse_file_info *fi_out, size_t len,
		 int flags)
{
	struct file *to = file_of(fi_out);
	struct call *c;

	if (flags || !to || to->err) {
		fuse_reply_err(req, flags || !to ? EINVAL : to->err);
		return;
	}
	c = call_new_file(req, MFS_OP_COPY, fi_in, 8);
	if (!c)
		return;
	/*
	 * The kernel then reads and writes. After a copy here, it would discard what a mapping has
	 * meanwhile stored in the first or last page.
	 */
	if (to->peer != c->peer || file_is_local(to) || is_mappable_by_others(to)) {
		call_refuse(c, EXDEV);
		return;
	}
	/* c->inode must be the inode that changes: the destination. */
	inode_ref(to->inode);
	c->inode2 = c->inode;
	c->inode = to->inode;
	c->size = len;
	c->h.a = (uint64_t)off_in;
	c->h.b = len;
	c->h.c = (uint64_t)off_out;
	pack_u64(&c->out, to->id);
	local_call(c, done_write);
}
