/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations of mosix-mfs that open and release files and directories, and the table of open
 * files. An open decides whether the file uses the kernel's page cache. After a restart, this file
 * restores the open files from the saved state.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/first_bytes.h"
#include "mfsfuse/client/cache/kept_pages.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/cache/known_directories.h"
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/inodes/lock_table.h"
#include "mfsfuse/client/ops/new_files.h"
#include "mfsfuse/client/ops/operations.h"
#include "mfsfuse/client/ops/own_files.h"
#include "mfsfuse/client/ops/readdir.h"
#include "mfsfuse/client/ops/stat_ahead.h"
#include "mfsfuse/client/write_back/job_logs.h"

#define APPENDER_RETURNS_MS 60000 /* as ">>log" in a loop does */

/* ------------------------------------------------------------------ files */

/*
 * A file takes the number of the request that opens it, so a request that is resent to the next
 * process names the same file.
 */
struct file *file_new(fuse_req_t req, struct inode *i, int flags, bool dir)
{
	struct file *f = calloc(1, sizeof(*f));

	if (!f)
		return NULL;
	f->id = req ? request_number() : call_next_xid();
	f->peer = i->peer;
	f->flags = flags;
	f->dir = dir;
	if (!req)
		return f;
	f->uid = fuse_req_ctx(req)->uid;
	f->gid = fuse_req_ctx(req)->gid;
	f->job = dir ? 0 : usage_job_of(fuse_req_ctx(req)->pid);
	return f;
}

static void fill_record(struct file *f)
{
	f->rec->file = f;
	f->rec->inode = f->inode->id;
	f->rec->flags = f->flags;
	f->rec->uid = f->uid;
	f->rec->gid = f->gid;
	f->rec->peer = peer_record(f->peer);
	f->rec->job = f->job;
	f->rec->dir = f->dir;
	f->rec->role = f->role;
	f->rec->local = f->local;
	f->rec->id = f->id;
}

struct file *file_find(struct peer *p, uint64_t id)
{
	struct file *f = NULL;

	HASH_FIND(hh, p->files, &id, sizeof(id), f);
	return f;
}

static struct file *lock_and_find_file(struct peer *p, uint64_t id)
{
	LOCK_SCOPE(&p->lock);
	return file_find(p, id);
}

bool file_record(struct file *f, struct inode *i)
{
	inode_ref(i);
	f->inode = i;
	unsynced_open(f);
	attr_cache_open(f);
	f->rec = state_take(STATE_FILES);
	if (!f->rec)
		return false;
	fill_record(f);
	return true;
}

bool file_list(struct file *f)
{
	HASH_ADD(hh, f->peer->files, id, sizeof(f->id), f);
	if (f->hh.tbl)
		DL_APPEND(f->inode->files, f);
	return f->hh.tbl;
}

bool file_add(struct file *f, struct inode *i)
{
	struct file *old = lock_and_find_file(f->peer, f->id);

	/* An earlier process opened it but died before answering the kernel. */
	if (old)
		file_free(old, false);
	if (!file_record(f, i))
		return false;
	LOCK_SCOPE(&f->peer->lock);
	return file_list(f);
}

/*
 * The handle has the record's index and part of the file's number, so that a later file in the same
 * record is not mistaken for this one.
 */
static uint64_t handle_of(uint64_t id, const struct file_rec *rec)
{
	return (id >> 1) << 32 | (uint32_t)(state_number(STATE_FILES, rec) + 1);
}

uint64_t file_handle(const struct file *f)
{
	return handle_of(f->id, f->rec);
}

static struct file *file_by_handle(uint64_t handle)
{
	const uint32_t number = (uint32_t)handle;
	const struct file_rec *rec = number ? state_at(STATE_FILES, number - 1) : NULL;

	if (!rec || rec->released || rec->role == FILE_LOGGED_CLOSED || !rec->id ||
	    (uint32_t)(rec->id >> 1) != handle >> 32)
		return NULL;
	return rec->file;
}

struct file *file_of(const struct fuse_file_info *fi)
{
	return fi ? file_by_handle(fi->fh) : NULL;
}

static struct call *release_call(struct peer *p, uint64_t id)
{
	struct call *c = call_new_internal(p, MFS_OP_RELEASE, &(struct mfs_fh){0}, 0);

	if (c) {
		c->h.file = id;
		c->must_arrive = true;
	}
	return c;
}

void file_release_number(struct peer *p, uint64_t id)
{
	struct call *c = release_call(p, id);

	if (c)
		call_send(c, done_err);
}

static void put_record(struct file_rec *rec)
{
	if (rec)
		closes_end(handle_of(rec->id, rec));
	state_put(STATE_FILES, rec);
}

/* Frees the record: the server has received the release, or never will. */
static void done_release(struct call *c, struct result *r)
{
	struct file_rec *rec = state_at(STATE_FILES, c->off);
	_cleanup_inode_ struct inode *i = rec->flock ? inode_get(rec->inode) : NULL;

	if (i) {
		pthread_mutex_lock(&c->peer->lock);
		/* The count does not survive a restart. */
		if (i->flocks_closing)
			i->flocks_closing--;
		pthread_mutex_unlock(&c->peer->lock);
	}
	put_record(rec);
}

/* @f is NULL if an earlier process has released the file. */
static void send_release(struct peer *p, struct file_rec *rec, const struct file *f)
{
	const bool may_unlock = !f || f->inode->was_locked || f->inode->locks || rec->flock;
	struct call *c = release_call(p, rec->id);

	if (!c) {
		put_record(rec);
		return;
	}
	c->job = may_unlock ? rec->job : 0;
	/* Home cannot execute a file while it has it open for writing. */
	c->may_linger = !may_unlock && f->log && !(inode_attr(f->inode).mode & 0111);
	if (c->may_linger)
		c->h.node = inode_handle(f->inode);
	c->off = state_number(STATE_FILES, rec);
	call_send(c, done_release);
}

void file_free(struct file *f, bool at_server)
{
	const uint64_t age = page_copies_age();

	maps_close(f);
	first_bytes_free(f);
	listing_free(f);
	if (f->inode && !f->inode->mappable_rw && !f->inode->locks)
		page_copies_free(f->inode, age);
	if (f->inode) {
		attr_cache_close(f);
		behind_close(f);
	}
	if (f->inode && f->hh.tbl) {
		pthread_mutex_lock(&f->peer->lock);
		HASH_DEL(f->peer->files, f);
		DL_DELETE(f->inode->files, f);
		if (f->inode->logged == f)
			f->inode->logged = NULL;
		lock_table_free(f);
		if (at_server && f->rec && f->rec->flock)
			f->inode->flocks_closing++;
		pthread_mutex_unlock(&f->peer->lock);
	}
	if (at_server && !f->rec) {
		file_release_number(f->peer, f->id);
	} else if (at_server) {
		f->rec->released = true;
		send_release(f->peer, f->rec, f);
	} else {
		put_record(f->rec);
	}
	job_log_putp(&f->log);
	inode_put(f->inode);
	free(f);
}

void file_close(struct file *f)
{
	if (!local_release(f))
		file_free(f, true);
}

void file_unpinp(struct file **pinned)
{
	struct file *f = steal_ptr(*pinned);
	const bool is_counted = f && f->role == FILE_LOGGED;

	if (f && --f->pins == 0 && is_counted)
		file_close(f);
}

uint64_t file_hint(struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	for (const struct file *f = i->files; f; f = f->next) {
		if (!f->dir && !f->err && !f->local)
			return f->id;
	}
	return 0;
}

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
		if ((o->flags & O_ACCMODE) != O_RDONLY && bypasses_page_cache(o) && !o->released &&
		    o->role != FILE_LOGGED)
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
	return r->err == 0 || (!r->h && c->sent_once);
}

static bool note_opened(struct call *c, struct inode *i, struct result *r)
{
	if (!file_add(c->file, i))
		r->err = ENFILE;
	return r->err == 0;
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
	deleg_take_file(c, r, &a);
	first_bytes_take(c->file, &a, &r->in);
	if (!fill_file_info(c, r, inode_update(c->inode, &a, true))) {
		drop_file(c, true);
		done_err(c, r);
		return;
	}
	if (kernel_size_delays_open(c, a.size))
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
	deleg_take_dir(r, c->inode);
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
	attr_cache_opened(c->file, &a, 0);
	behind_take(c->file, r);
	if (!known) {
		mirror_take(c, r, i, &a);
		new_file_created(c, r);
	}
	writable_dir_take(c, r);
	if (deleg_take_parent(c, *r))
		known_dir_count(c);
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

static void release_file(struct file *f)
{
	if (f->role == FILE_LOGGED)
		new_file_release(f);
	else
		file_close(f);
}

void file_answer_open(fuse_req_t req, struct file *f, struct fuse_file_info fi)
{
	fi.fh = file_handle(f);
	if (!f->dir) {
		fi.direct_io = fi.parallel_direct_writes = bypasses_page_cache(f);
		fi.keep_cache = 0;
		maps_open_again(f, &fi);
	}
	if (fuse_reply_open(req, &fi) == -ENOENT)
		release_file(f);
}

/*
 * Answers a resent open that an earlier process carried out but did not answer. The file was
 * restored with all others, under the number of the request.
 */
static bool answer_restored(fuse_req_t req, struct inode *i, struct fuse_file_info *fi)
{
	struct file *f = request_is_resent() ? lock_and_find_file(i->peer, request_number()) : NULL;

	if (!f || f->inode != i)
		return false;
	if (f->role == FILE_LOGGED)
		own_file_finish_open(req, f, fi);
	else
		file_answer_open(req, f, *fi);
	return true;
}

void client_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);
	struct call *c;

	if (i && i->peer && answer_restored(req, i, fi))
		return;
	if (denied_answer(req, ino) ||
	    (i && i->peer && (local_open(req, i, fi) || own_file_open(req, i, fi))))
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

	if (new_file_create_again(req, parent, fi) || denied_answer(req, parent))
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
	behind_ask(c, fi->flags);
	if (!new_file_create(c))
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
		release_file(f);
	} else {
		maps_close_plain(ino, fi);
	}
	fuse_reply_err(req, 0);
}

/* ------------------------------------------------------------------ after a restart */

static int restore_file(void *data)
{
	struct file_rec *rec = data;
	struct inode *i;
	struct file *f;

	if (rec->released)
		return 0;
	rec->file = NULL; /* it points into the earlier process */
	f = calloc(1, sizeof(*f));
	if (!f)
		return -ENOMEM;
	i = inode_get(rec->inode);
	if (!i || !i->peer || peer_record(i->peer) != rec->peer) {
		inode_put(i);
		free(f);
		return -EINVAL;
	}
	f->id = rec->id;
	f->inode = i;
	f->peer = i->peer;
	f->flags = rec->flags;
	f->uid = rec->uid;
	f->gid = rec->gid;
	f->dir = rec->dir;
	f->role = rec->role == FILE_LOGGED_CLOSED ? FILE_LOGGED : rec->role;
	f->pins = f->role == FILE_LOGGED;
	f->is_unborn = inode_handle_is_unborn(&i->fh);
	f->local = rec->local;
	f->flushed = f->uid && (f->flags & O_ACCMODE) == O_RDONLY; /* it may get no FLUSH */
	f->rec = rec;
	rec->file = f;
	unsynced_open(f);
	attr_cache_open(f);
	if (rec->write_error)
		i->write_grant.failed = true;
	if (!f->dir)
		maps_restore(f);
	if (rec->flock)
		closes_expect(f);
	return file_list(f) ? 0 : -ENOMEM;
}

static int restore_released(void *data)
{
	struct file_rec *rec = data;
	struct peer *p = rec->released ? peer_by_record(rec->peer) : NULL;

	if (p)
		send_release(p, rec, NULL);
	return 0;
}

/* Connects last, when everything that must be reopened has been restored. */
int files_restore(void)
{
	const int r = state_each(STATE_FILES, restore_file);

	state_each(STATE_LOCKS, lock_table_restore);
	peers_hold_connections(true);
	behind_restore();
	job_logs_take_over();
	state_each(STATE_FILES, restore_released);
	new_files_sweep();
	peers_hold_connections(false);
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p)) {
		LOCK_SCOPE(&p->lock);
		if (p->files)
			peer_want(p);
	}
	return r;
}
