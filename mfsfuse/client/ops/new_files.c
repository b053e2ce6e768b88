/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers for the new files of jobs, and follows unborn files; see new_files.h. */
#include "mfsfuse/client/ops/new_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/cache/known_directories.h"
#include "mfsfuse/client/cache/name_grants.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/ops/early_writes.h"
#include "mfsfuse/client/write_back/job_logs.h"
#include "mfsfuse/client/write_back/queue.h"

/* The errors of later writes reach the program itself, and a close hardly counts beside them. */
#define LOGGED_BYTES (1u << 20)
/* Programs that use a new name as a lock do not create many in a row. */
#define STREAK_MIN 8
/* For so long, we trust that home still has the room that it had. */
#define STREAK_MS TEST_NUMBER("mfs/streak-ms", 100)

/* ------------------------------------------------------------------ files with a log */

static struct job_log *log_for(const struct call *c)
{
	return c->file->flags & WAITING_FLAGS ? NULL : job_log_of_caller(c->req, c->peer);
}

/* Takes the reference to @l. Needs the peer's lock. */
static void attach_log(struct file *f, struct job_log *l)
{
	f->log = l;
	f->pins = 1;
	f->role = f->rec->role = FILE_LOGGED;
}

/* Counts the creations in a row that could have entered the queue. Needs the peer's lock. */
static void count_streak(struct job_log *l, const struct call *c, const struct result *r)
{
	const bool is_good =
		grant_reply_has_room(result_grants(c, r)) && known_dir_is_new(c->inode);

	l->streak =
		is_good && l->streak_mount == c->h.node.mount ? MIN(l->streak + 1, STREAK_MIN) : 0;
	l->streak_mount = c->h.node.mount;
	l->streak_ms = (uint64_t)clock_ms();
}

void new_file_created(const struct call *c, const struct result *r)
{
	_cleanup_log_ struct job_log *l = log_for(c);

	if (!l)
		return;
	LOCK_SCOPE(&c->peer->lock);
	count_streak(l, c, r);
	if (grant_reply_is_sole(result_grants(c, r)))
		attach_log(c->file, steal_ptr(l));
}

bool new_file_prepare(struct call *c, const struct job_log *l, uint64_t *ret_size)
{
	const uint64_t end = c->h.op == MFS_OP_WRITE ? c->h.a + c->size : 0;
	struct file *f;

	LOCK_SCOPE(&c->peer->lock);
	f = c->inode->logged;
	if (!f || f->log != l || (c->file && c->file != f) || end > LOGGED_BYTES)
		return false;
	f->logged_size = MAX(f->logged_size, end);
	if (ret_size)
		*ret_size = f->logged_size;
	if (!c->file)
		call_set_file(c, f);
	return true;
}

/* ------------------------------------------------------------------ unborn files */

static bool may_create_early(const struct call *c, const struct job_log *l)
{
	const struct mfs_attr dir = inode_attr(c->inode);

	if ((c->file->flags & (O_ACCMODE | O_APPEND)) != O_WRONLY || c->frame.was_sent ||
	    dir.uid != c->h.uid || (dir.mode & (S_IWUSR | S_IXUSR)) != (S_IWUSR | S_IXUSR) ||
	    c->h.b & (S_ISUID | S_ISGID))
		return false;
	LOCK_SCOPE(&c->peer->lock);
	return known_dir_is_being_filled(c->inode, c->name, c->h.uid) && l->streak == STREAK_MIN &&
	       l->streak_mount == c->h.node.mount &&
	       (uint64_t)clock_ms() <= l->streak_ms + STREAK_MS;
}

static void abandon_file(struct file *f)
{
	inode_forget(f->inode->id, 1);
	new_file_release(f);
}

static void answer_create(fuse_req_t req, struct file *f, struct fuse_file_info fi)
{
	const struct mfs_attr a = inode_attr(f->inode);
	const struct fuse_entry_param e = entry_of(f->inode, &a, 0.0, 0.0);

	fi.fh = file_handle(f);
	fi.direct_io = fi.parallel_direct_writes = true;
	if (fuse_reply_create(req, &e, &fi) == -ENOENT)
		abandon_file(f);
}

/* Without a handle, the calls that have waited for it fail at the server. */
static void end_unborn(struct file *f, const struct call *c, const struct result *r)
{
	LOCK_SCOPE(&f->peer->lock);
	f->is_unborn = false;
	if (!grant_reply_has_room(result_grants(c, r)))
		f->inode->logged = NULL;
	if (f->log)
		count_streak(f->log, c, r);
	calls_send_waiting(f->peer);
}

static void done_birth(struct call *c, struct result *r)
{
	struct file *f = c->file;
	struct mfs_attr a;

	if (f && result_attr(c, r, &a)) {
		if (inode_give_handle(f->inode, &a))
			deleg_take_name(c, r, f->inode->id, false);
		early_writes_begin(f, result_grants(c, r));
	}
	if (f)
		end_unborn(f, c, r);
	if (!f || c->h.flags & MFS_FLAG_RECORD)
		return;
	if (c->req && !r->err) {
		answer_create(c->req, f, c->fi);
		return;
	}
	if (!r->err)
		deleg_expire_created(c->inode, c->name);
	abandon_file(f);
	done_err(c, r);
}

/* Takes the reference to @l, unless it returns false. */
static bool add_unborn(struct call *c, struct job_log *l)
{
	struct file *f = c->file;
	const struct mfs_attr a = {.fh = inode_unborn_handle(c->h.node.mount, f->id),
				   .ino = ~f->id,
				   .mode = S_IFREG | (c->h.b & ~c->h.umask & 0777),
				   .nlink = 1,
				   .uid = c->h.uid,
				   .gid = c->h.gid};
	_cleanup_inode_ struct inode *i = inode_learn(c->peer, &a, c->inode->id, c->name, NULL);

	f->is_unborn = true;
	if (i && !file_add(f, i)) {
		inode_forget(i->id, 1);
		return false;
	}
	LOCK_SCOPE(&c->peer->lock);
	if (i) {
		i->rec->finder = c->h.uid + 1;
		i->logged = f;
		attach_log(f, l);
	}
	return i;
}

bool new_file_create(struct call *c)
{
	_cleanup_log_ struct job_log *l = log_for(c);
	const struct fuse_file_info fi = c->fi;
	struct file *f = c->file;
	fuse_req_t req;

	if (l)
		c->h.flags |= MFS_FLAG_HAS_LOG;
	if (!l || !may_create_early(c, l))
		return false;
	if (!add_unborn(c, l)) {
		file_free(f, false);
		call_refuse(c, ENFILE);
		return true;
	}
	l = NULL;
	name_cache_remove(c->inode, c->name);
	call_set_file(c, f);
	FAIL_POINT("mfs/unborn");
	req = call_send_logged(c, f->log, done_birth);
	if (req)
		answer_create(req, f, fi);
	return true;
}

/* ------------------------------------------------------------------ after a restart */

static struct file *find_logged(struct peer *p, uint64_t id, bool closed_too)
{
	struct file *f;

	LOCK_SCOPE(&p->lock);
	f = file_find(p, id);
	return f && (f->rec->role == FILE_LOGGED || closed_too) ? f : NULL;
}

bool new_file_create_again(fuse_req_t req, fuse_ino_t parent, const struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *dir = request_is_resent() ? inode_get(parent) : NULL;
	struct file *f = dir && dir->peer ? find_logged(dir->peer, request_number(), false) : NULL;

	if (f)
		answer_create(req, f, *fi);
	return f;
}

call_fn *new_file_restore_entry(struct call *c)
{
	struct file *f = find_logged(c->peer, c->h.file, true);

	if (f)
		call_set_file(c, f);
	if (c->h.op == MFS_OP_CREATE || c->h.op == MFS_OP_REMOVE) {
		const size_t skip = c->h.op == MFS_OP_REMOVE ? MFS_FH_SIZE : 0;

		c->name = strndup((const char *)c->out.data + skip, c->out.len - skip);
		if (!c->name)
			abort(); /* the next process tries again */
	}
	return c->h.op == MFS_OP_CREATE ? done_birth : done_err;
}

/* An unborn file without an entry was never answered, so its request comes again. */
static int sweep_file(void *data)
{
	const struct file_rec *rec = data;
	struct file *f = rec->released ? NULL : rec->file;

	if (f && f->is_unborn && f->pins <= 1)
		file_free(f, false);
	else if (f && rec->role == FILE_LOGGED_CLOSED)
		file_unpinp(&f);
	return 0;
}

void new_files_sweep(void)
{
	(void)state_each(STATE_FILES, sweep_file);
}
