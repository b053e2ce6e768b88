/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fetches directory entries in batches and keeps the last batch with the open directory; see
 * readdir.h. The kernel sends one request at a time per open directory.
 */
#include "mfsfuse/client/ops/readdir.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/listed_inodes.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/ops/root.h"
#include "mfsfuse/client/ops/stat_ahead.h"

#define BATCH_MIN 1024u /* holds the longest entry */
/*
 * How long a batch is used. This is shorter than the server's delay before it delegates a changed
 * directory, because the kernel may cache the entries from then on.
 */
#define BATCH_MS 900u
#define PLUS_ENTRY_MIN 160u /* bytes in the kernel's format */

/* A reply to the kernel, and the inodes whose references it gives to the kernel. */
struct readdir_reply {
	struct entries out;
	struct inode **inodes;
	size_t count;
};

bool entries_add(struct entries *out, const char *name, const struct fuse_entry_param *e,
		 off_t next)
{
	const size_t room = out->size - out->used;
	char *at = out->buf + out->used;
	const size_t n = out->plus ? fuse_add_direntry_plus(out->req, at, room, name, e, next)
				   : fuse_add_direntry(out->req, at, room, name, &e->attr, next);

	if (n <= room)
		out->used += n;
	return n <= room;
}

static void drop_batch(struct listing *l)
{
	free(steal_ptr(l->batch));
}

static bool next_entry(const struct listing *l, struct unpacker *in, struct mfs_listed *ret)
{
	ret->kind = MFS_LISTED_NAME;
	return (l->with_attrs ? mfs_get_listed(in, ret) : mfs_get_dirent(in, &ret->entry)) > 0;
}

/* ------------------------------------------------------------------ answers */

/* The functions from may_give() to reply_entries() need peer->grants_lock. */

/*
 * Withholds attributes that may be stale: the kernel would trust an old size and truncate its view
 * of a file that is in use.
 */
static bool may_give(const struct listing *l, struct peer *p, const struct mfs_listed *e)
{
	_cleanup_inode_ struct inode *i = S_ISDIR(e->attr.mode) ? NULL : inode_find(p, &e->attr.fh);
	bool is_open;

	if (!i)
		return true;
	pthread_mutex_lock(&p->lock);
	is_open = i->grants.opens;
	pthread_mutex_unlock(&p->lock);
	return !is_open && e->kind == MFS_LISTED_STAT &&
	       grants_are_current(&i->grants, l->at.reply.age);
}

/* Adds an inode to the entry, so that the kernel caches it. */
static void give_inode(struct readdir_reply *a, const struct listing *l, struct inode *dir,
		       struct mfs_listed *e, const char *name, struct fuse_entry_param *ret)
{
	struct inode *i = listed_learn(&l->at, dir, e, name, ret);

	if (i)
		a->inodes[a->count++] = i;
}

static void note_attrs_listed(struct inode *dir)
{
	LOCK_SCOPE(&dir->peer->lock);
	dir->attrs_listed_until = (uint64_t)clock_ms() + deleg_clock().stat_ms / 4;
}

/*
 * Adds as many entries as fit. The kernel asks again for the rest, and once more to find the end.
 */
static void fill_answer(struct readdir_reply *a, struct listing *l, struct inode *dir)
{
	const bool granted = listed_is_granted(&l->at, dir);
	const struct mfs_attr dir_attr = inode_attr(dir);
	struct unpacker in = l->rest;
	uint64_t offset = l->offset;
	struct mfs_listed e;

	if (granted)
		listed_begin(&l->at, dir);
	while (next_entry(l, &in, &e)) {
		struct fuse_entry_param param = {
			.attr = {.st_ino = attr_ino(dir->peer, &dir_attr, e.entry.ino),
				 .st_mode = (mode_t)e.entry.type << 12}};
		char name[MFS_NAME_MAX + 1];

		memcpy(name, e.entry.name, e.entry.name_len);
		name[e.entry.name_len] = '\0';
		if (granted && e.kind != MFS_LISTED_NAME && may_give(l, dir->peer, &e) &&
		    fuse_add_direntry_plus(a->out.req, NULL, 0, name, NULL, 0) <=
			    a->out.size - a->out.used)
			give_inode(a, l, dir, &e, name, &param);
		if (!entries_add(&a->out, name, &param, (off_t)e.entry.off))
			return;
		offset = e.entry.off;
	}
	l->end = l->last ? offset : 0;
	if (granted && l->last)
		note_attrs_listed(dir);
}

/* Answers from the batch. A later recall finds the names and attributes already in the kernel. */
static void reply_entries(fuse_req_t req, struct file *f, size_t size, bool plus)
{
	_cleanup_free_ char *buf = malloc(size);
	_cleanup_free_ struct inode **inodes = calloc(size / PLUS_ENTRY_MIN + 1, sizeof(*inodes));
	struct readdir_reply a = {.out = {req, buf, size, 0, plus}, .inodes = inodes};
	bool taken;

	if (!buf || !inodes) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	fill_answer(&a, f->listing, f->inode);
	taken = fuse_reply_buf(req, buf, a.out.used) != -ENOENT;
	for (size_t n = 0; n < a.count; n++) {
		if (!taken)
			inode_forget(inodes[n]->id, 1);
		inode_put(inodes[n]);
	}
}

/*
 * Skips to @offset: the kernel asks again for entries that did not fit into the program's buffer.
 * Returns false if the batch has no entry there.
 */
static bool seek_batch(struct listing *l, uint64_t offset)
{
	struct mfs_listed e;

	while (l->offset != offset && next_entry(l, &l->rest, &e))
		l->offset = e.entry.off;
	return l->offset == offset && l->rest.len;
}

static bool answer_from_batch(fuse_req_t req, struct file *f, size_t size, uint64_t offset,
			      bool plus)
{
	struct listing *l = f->listing;
	struct peer *p = f->peer;
	bool usable;

	if (!l->batch || !offset || (uint64_t)clock_ms() > l->at.reply.asked_ms + BATCH_MS ||
	    !seek_batch(l, offset))
		return false;
	LOCK_SCOPE(&p->grants_lock);
	usable = listed_is_unchanged(&l->at, f->inode);
	l->went_stale |= !usable;
	if (usable)
		reply_entries(req, f, size, plus);
	return usable;
}

/* ------------------------------------------------------------------ requests */

static bool take_batch(struct listing *l, const struct call *c, const struct result *r)
{
	l->batch = malloc(r->in.len + 1);
	if (!l->batch)
		return false;
	memcpy(l->batch, r->in.data, r->in.len);
	l->rest = (struct unpacker){.data = l->batch, .len = r->in.len};
	l->offset = c->h.a;
	l->last = r->h->a;
	l->with_attrs = c->h.op == MFS_OP_LIST;
	l->at = listed_at_of(c, r);
	return true;
}

/* Runs in the peer's thread, so no recall can intervene. */
static void done_list(struct call *c, struct result *r)
{
	/* ESTALE for a local open means that the directory has been removed. */
	if (r->err == ESTALE && !c->h.file)
		r->err = ENOENT;
	if (!r->err && c->req && !take_batch(c->file->listing, c, r))
		r->err = ENOMEM;
	if (r->err || !c->req)
		done_err(c, r);
	else
		reply_entries(c->req, c->file, c->size, c->off);
}

/*
 * Skips attributes that the kernel got recently: a changing directory is listed again and again,
 * but most of its files stay the same.
 */
static bool needs_attrs(struct inode *dir)
{
	LOCK_SCOPE(&dir->peer->lock);
	return (uint64_t)clock_ms() >= dir->attrs_listed_until;
}

static void fetch_batch(fuse_req_t req, const struct fuse_file_info *fi, size_t size,
			uint64_t offset, bool plus)
{
	struct file *f = file_of(fi);
	const bool with_attrs = plus && !f->listing->went_stale && needs_attrs(f->inode) &&
				!stat_ahead_defer(f->inode, fuse_req_ctx(req)->pid, offset);
	struct call *c = call_new_file(req, with_attrs ? MFS_OP_LIST : MFS_OP_READDIR, fi, 0);

	if (!c)
		return;
	drop_batch(f->listing);
	if (with_attrs)
		name_cache_make_room();
	/* Ask as the user who opened it: the program may have dropped privileges since. */
	if (file_is_local(f)) {
		c->h.file = 0;
		c->h.uid = f->uid;
		c->h.gid = f->gid;
	}
	c->size = size;
	c->off = plus;
	c->h.a = offset;
	c->h.b = f->listing->went_stale ? MAX(MIN(size / 4, LISTED_BATCH_BYTES), BATCH_MIN)
					: LISTED_BATCH_BYTES;
	call_send(c, done_list);
}

static void read_directory(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			   struct fuse_file_info *fi, bool plus)
{
	struct file *f = file_of(fi);
	uint64_t end;

	if (!fi->fh) {
		root_readdir(req, ino, size, off, plus);
		return;
	}
	if (f && !f->listing)
		f->listing = calloc(1, sizeof(*f->listing));
	if (!f || f->err || !f->listing) {
		fuse_reply_err(req, !f ? EBADF : f->err ? f->err : ENOMEM);
		return;
	}
	/* Report the end only once; a program that reads on then sees newer entries. */
	end = f->listing->end;
	f->listing->end = 0;
	if (off && end == (uint64_t)off) {
		drop_batch(f->listing);
		fuse_reply_buf(req, NULL, 0);
	} else if (!answer_from_batch(req, f, size, (uint64_t)off, plus)) {
		fetch_batch(req, fi, size, (uint64_t)off, plus);
	}
}

void client_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
		    struct fuse_file_info *fi)
{
	read_directory(req, ino, size, off, fi, false);
}

void client_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			struct fuse_file_info *fi)
{
	read_directory(req, ino, size, off, fi, true);
}
