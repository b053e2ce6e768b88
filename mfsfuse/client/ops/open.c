/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations of mosix-mfs that open and release files and directories. An open decides whether
 * the file uses the kernel's page cache.
 */
#include "mfsfuse/client/ops/open.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/cache/cached_reads.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/kept_pages.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/cache/name_grants.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/ops/early_writes.h"
#include "mfsfuse/client/ops/stat_ahead.h"

#define APPENDER_RETURNS_MS 60000 /* as ">>log" in a loop does */

/* ------------------------------------------------------------------ answers */

/*
 * Returns true if the file's I/O bypasses the page cache. Appends must, to land at the server's end
 * of the file. Files that are written from the start do too: the pages would be of little use, and
 * the kernel asks for size and capabilities before each write to them.
 */
static bool bypasses_page_cache(const struct file *f)
{
	return f->flags & (O_APPEND | O_CREAT | O_TRUNC) || (f->flags & O_ACCMODE) == O_WRONLY;
}

/*
 * True if @f only reads a file that grows on this node. It must bypass the page cache too: the
 * kernel could pair the old last page with the size after a write, and so show zeros.
 */
static bool follows_writer(const struct file *f)
{
	const int64_t appended_ms = f->inode->appended_ms;

	if ((f->flags & O_ACCMODE) != O_RDONLY || f->flags & FMODE_EXEC)
		return false;
	if (appended_ms && clock_ms() < appended_ms + APPENDER_RETURNS_MS)
		return true;
	LOCK_SCOPE(&f->peer->lock);
	for (const struct file *o = f->inode->files; o; o = o->next)
		if ((o->flags & O_ACCMODE) != O_RDONLY && bypasses_page_cache(o) && !o->released)
			return true;
	return false;
}

/*
 * Fills in c->fi. @keep says that the file's times are unchanged. Returns false and sets r->err if
 * the file cannot be opened.
 */
static bool fill_file_info(struct call *c, struct result *r, bool keep)
{
	struct fuse_file_info *fi = &c->fi;

	fi->fh = file_handle(c->file);
	fi->direct_io = fi->parallel_direct_writes =
		bypasses_page_cache(c->file) || follows_writer(c->file);
	fi->keep_cache = kept_pages_open(c->file) && keep && !fi->direct_io;
	/* The server has not checked a file that was refused, but its other opens may be gone now.
	 */
	r->err = maps_open(c->file, fi, (r->h && r->h->a) || c->h.c == MFS_MAP_REFUSED);
	maps_mark_rivals(c->file);
	return r->err == 0;
}

/* Frees a file that the kernel never learnt of or no longer wants. */
static void drop_file(struct call *c, bool opened)
{
	struct file *f = c->file;

	c->file = NULL;
	if (f)
		file_free(f, opened);
}

/* Returns true if the server has opened the file, or may have before the connection broke. */
static bool may_be_open(const struct call *c, const struct result *r)
{
	return r->err == 0 || (!r->h && c->frame.was_sent);
}

static bool note_opened(struct call *c, struct inode *i, struct result *r)
{
	if (!file_add(c->file, i))
		r->err = ENFILE;
	return r->err == 0;
}

struct delayed_open {
	struct task task;
	fuse_req_t req;
	struct fuse_file_info fi;
	struct file *file;
	uint64_t size;
};

static void finish_open(struct task *task)
{
	struct delayed_open *o = (struct delayed_open *)task;

	kernel_size_refresh(o->file->inode, o->size);
	if (fuse_reply_open(o->req, &o->fi) == -ENOENT)
		file_free(o->file, true);
	free(o);
}

/* Returns true if the OPEN @c has found a larger @size. It then takes its request and its file. */
static bool delay_for_size(struct call *c, uint64_t size)
{
	struct delayed_open *o;

	if (!c->req || (c->fi.flags & O_ACCMODE) == O_WRONLY || c->fi.flags & O_TRUNC ||
	    !kernel_size_lags(c->inode, size) || !(o = malloc(sizeof(*o))))
		return false;
	*o = (struct delayed_open){.task.run = finish_open, .fi = c->fi, .size = size};
	o->req = steal_ptr(c->req);
	o->file = steal_ptr(c->file);
	peer_work(c->peer, TASK_SIZES, c->h.uid, &o->task);
	return true;
}

static void done_open(struct call *c, struct result *r)
{
	const bool opened = may_be_open(c, r);
	struct mfs_attr a;

	if (!result_attr(c, r, &a) || !note_opened(c, c->inode, r)) {
		drop_file(c, opened);
		done_err(c, r);
		return;
	}
	if (!deleg_holds(c->inode))
		kept_pages_doubt(c->file);
	deleg_take_file(c->file, result_grants(c, r), &a);
	first_bytes_take(c->file, &a, &r->in);
	if (!fill_file_info(c, r, inode_update(c->inode, &a, true))) {
		drop_file(c, true);
		done_err(c, r);
		return;
	}
	if (delay_for_size(c, a.size))
		return;
	if (!c->req || fuse_reply_open(c->req, &c->fi) == -ENOENT)
		drop_file(c, true);
}

static void done_opendir(struct call *c, struct result *r)
{
	const bool opened = may_be_open(c, r);
	struct mfs_attr a;

	/* Nothing keeps a removed working directory at the server. It opens as an empty one. */
	if (r->err == ESTALE && c->req && inode_deleted_attr(c->inode, &a)) {
		drop_file(c, opened);
		c->fi.fh = 0;
		fuse_reply_open(c->req, &c->fi);
		return;
	}
	if (r->err || !note_opened(c, c->inode, r)) {
		drop_file(c, opened);
		done_err(c, r);
		return;
	}
	deleg_take_search(c->inode, result_grants(c, r));
	deleg_keep_entries(c->inode, &c->fi);
	c->fi.fh = file_handle(c->file);
	if (!c->req || fuse_reply_open(c->req, &c->fi) == -ENOENT)
		drop_file(c, true);
}

/* Cleans up after the server has created or opened a file that the kernel will not get. */
static void undo_create(struct call *c, struct inode *i)
{
	if (c->name)
		deleg_expire_created(c->inode, c->name);
	if (i)
		inode_forget(i->id, 1);
	drop_file(c, true);
}

static void done_create(struct call *c, struct result *r)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct fuse_entry_param e = {.generation = 1};
	struct mfs_attr a;
	bool known = false;

	/* On an error, the kernel's cached entry for the name stays as it is. */
	if (r->err) {
		drop_file(c, may_be_open(c, r));
		done_err(c, r);
		return;
	}
	if (result_attr(c, r, &a)) {
		i = inode_learn(c->peer, &a, c->inode->id, c->name, &known);
		if (!i)
			r->err = ENOMEM;
	}
	if (r->err || !note_opened(c, i, r) || !fill_file_info(c, r, false) || !c->req) {
		undo_create(c, i);
		done_err(c, r);
		return;
	}
	stat_ahead_count(c->inode);
	i->rec->finder = c->h.uid + 1;
	inode_update(i, &a, true);
	deleg_take_file(c->file, (struct grant_reply){0}, &a);
	early_writes_begin(c->file, result_grants(c, r));
	if (!known)
		cached_file_take(c, r, i, &a);
	e.ino = i->id;
	attr_to_stat(&a, &e.attr);
	kernel_size_lower(i, a.size);
	e.entry_timeout = c->name ? deleg_take_name(c, r, i->id, false) : 0.0;
	if (fuse_reply_create(c->req, &e, &c->fi) == -ENOENT)
		undo_create(c, i);
}

/* ------------------------------------------------------------------ operations */

/* @name is that of a file to create in the directory @ino, or NULL. */
static struct call *open_call(fuse_req_t req, enum mfs_op op, fuse_ino_t ino, const char *name,
			      const struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	const bool dir = op == MFS_OP_OPENDIR;
	struct call *c;

	if (!i || !i->peer) {
		fuse_reply_err(req, i ? EROFS : ESTALE);
		return NULL;
	}
	c = name ? call_new_named(req, op, i, name, MFS_NAME_MAX) : call_new(req, op, i, 0);
	if (!c)
		return NULL;
	c->file = file_new(req, i, fi->flags, dir);
	if (!c->file) {
		call_refuse(c, ENOMEM);
		return NULL;
	}
	c->fi = *fi;
	c->h.file = c->file->id;
	c->h.a = (uint32_t)fi->flags;
	if (!dir)
		maps_ask(c);
	return c;
}

/* Answers with a file of the peer's table, so that the kernel drops its pages. */
static void file_answer_open(fuse_req_t req, struct file *f, struct fuse_file_info fi)
{
	fi.fh = file_handle(f);
	if (!f->dir) {
		fi.direct_io = fi.parallel_direct_writes = bypasses_page_cache(f);
		fi.keep_cache = 0;
		maps_open_again(f, &fi);
	}
	if (fuse_reply_open(req, &fi) == -ENOENT)
		file_close(f);
}

/*
 * Answers a resent open that an earlier process carried out but did not answer. The file was
 * restored with all others, under the number of the request.
 */
static bool answer_restored(fuse_req_t req, struct inode *i, struct fuse_file_info *fi)
{
	struct file *f = request_is_resent() ? file_lock_and_find(i->peer, request_number()) : NULL;

	if (!f || f->inode != i)
		return false;
	file_answer_open(req, f, *fi);
	return true;
}

void client_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct call *c;

	if (i && i->peer && answer_restored(req, i, fi))
		return;
	if (denied_answer(req, ino) || (i && i->peer && local_open(req, i, fi)))
		return;
	c = open_call(req, MFS_OP_OPEN, ino, NULL, fi);
	if (!c)
		return;
	if (fi->flags & O_TRUNC) {
		inode_changed(c->inode);
		kernel_size_lower(c->inode, 0);
	}
	first_bytes_ask(c);
	call_send(c, done_open);
}

void client_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		   struct fuse_file_info *fi)
{
	struct call *c;

	if (denied_answer(req, parent))
		return;
	if (strlen(name) > MFS_NAME_MAX) {
		fuse_reply_err(req, ENAMETOOLONG);
		return;
	}
	c = open_call(req, MFS_OP_CREATE, parent, name, fi);
	if (!c)
		return;
	c->h.b = mode;
	pack_raw(&c->out, name, strlen(name));
	early_writes_ask(c, fi->flags);
	call_send(c, done_create);
}

void client_tmpfile(fuse_req_t req, fuse_ino_t parent, mode_t mode, struct fuse_file_info *fi)
{
	struct call *c;

	if (denied_answer(req, parent))
		return;
	c = open_call(req, MFS_OP_TMPFILE, parent, NULL, fi);
	if (!c)
		return;
	c->h.b = mode;
	call_send(c, done_create);
}

void client_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct call *c;

	/*
	 * The root and empty directories need no server. If the empty directory stands for a mount
	 * of this file system, opening it would be a loop.
	 */
	if (i && (!i->peer || i->fh.kind == MFS_FH_EMPTY)) {
		fi->fh = 0;
		if (i->fh.type)
			fuse_reply_err(req, ELOOP);
		else
			fuse_reply_open(req, fi);
		return;
	}
	if (i && answer_restored(req, i, fi))
		return;
	if (denied_answer(req, ino) || (i && local_opendir(req, i, fi)))
		return;
	c = open_call(req, MFS_OP_OPENDIR, ino, NULL, fi);
	if (c)
		call_send(c, done_opendir);
}

void client_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct file *f = file_of(fi);

	if (f) {
		kept_pages_opened(f);
		file_close(f);
	} else {
		maps_close_plain(ino, fi);
	}
	fuse_reply_err(req, 0);
}
