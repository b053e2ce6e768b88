/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens, changes and removes the own files of jobs without waiting; see own_files.h. */
#include "mfsfuse/client/ops/own_files.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/ops/inode.h"
#include "mfsfuse/client/ops/new_files.h"
#include "mfsfuse/client/ops/open.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/transport/outbox.h"
#include "mfsfuse/client/write_back/job_logs.h"
#include "mfsfuse/client/write_back/queue.h"

static bool is_own(const struct inode *i, const struct job_log *l, uint64_t *ret_size)
{
	return l && cached_file_is_own(i, l->job, ret_size);
}

bool file_is_own(const struct file *f)
{
	return is_own(f->inode, f->log, NULL);
}

/* ------------------------------------------------------------------ opening */

static bool may_open(const struct file *f, const struct inode *i)
{
	LOCK_SCOPE(&f->peer->lock);
	return own_changes_allow_open(&i->grants, f->job, f->flags, deleg_clock());
}

/*
 * Home keeps the file, even without a name, until we acknowledge a recall. So none must come
 * between the check and the REOPEN. The record does not call the file local: the next process
 * reopens all files, and must release this one at home.
 */
static bool open_early(struct file *f, struct inode *i)
{
	struct peer *p = f->peer;

	LOCK_SCOPE(&p->grants_lock);
	if (!may_open(f, i) || !file_add(f, i))
		return false;
	pthread_mutex_lock(&p->lock);
	f->local = true;
	pthread_mutex_unlock(&p->lock);
	local_open_at_server(i, false);
	return true;
}

static void done_truncated(struct call *c, struct result *r)
{
	if (c->h.flags & MFS_FLAG_RECORD)
		return;
	if (c->req && !r->err) {
		file_answer_open(c->req, c->file, c->fi);
		return;
	}
	new_file_release(c->file);
	done_err(c, r);
}

/* Returns @req if the caller must answer it. */
static fuse_req_t truncate_file(fuse_req_t req, struct file *f, const struct fuse_file_info *fi)
{
	struct call *c = call_new(req, MFS_OP_SETATTR, f->inode, MFS_SETATTR_ROOM);

	if (!c) {
		new_file_release(f);
		return NULL;
	}
	call_set_file(c, f);
	c->fi = *fi;
	mfs_put_setattr(&c->out, &(struct mfs_setattr){.valid = MFS_SET_SIZE});
	return call_send_logged(c, f->log, done_truncated);
}

void own_file_finish_open(fuse_req_t req, struct file *f, const struct fuse_file_info *fi)
{
	if (f->flags & O_TRUNC && !queue_has_request(f->peer))
		req = truncate_file(req, f, fi);
	if (req)
		file_answer_open(req, f, *fi);
}

bool own_file_open(fuse_req_t req, struct inode *i, const struct fuse_file_info *fi)
{
	struct fuse_file_info answer = *fi;
	struct file *f;

	if (fi->flags & WAITING_FLAGS || request_is_resent() || !cached_file_exists(i) ||
	    maps_are_refused(i))
		return false;
	f = file_new(req, i, fi->flags, false);
	if (!f)
		return false;
	f->log = job_log_of_caller(req, i->peer);
	f->role = FILE_LOGGED;
	f->pins = 1;
	if (!f->log || !open_early(f, i)) {
		file_free(f, false);
		return false;
	}
	(void)maps_open(f, &answer, false);
	inode_changed(i);
	FAIL_POINT("mfs/own-open");
	own_file_finish_open(req, f, &answer);
	return true;
}

/* ------------------------------------------------------------------ changes */

/* An entry's attributes are out of date when they arrive, and the kernel does not get them. */
static void done_logged_attr(struct call *c, struct result *r)
{
	struct mfs_attr a;

	if (c->req)
		done_attr(c, r);
	else if (result_attr(c, r, &a))
		inode_note(c->inode, &a);
}

/* The kernel believes the size in the answer, and asks again for the rest. */
bool own_file_setattr(struct call *c, const struct mfs_setattr *s)
{
	_cleanup_log_ struct job_log *l = job_log_of_caller(c->req, c->peer);
	const bool sets_mode = s->valid & MFS_SET_MODE;
	struct mfs_attr a = inode_attr(c->inode);
	struct stat st;
	fuse_req_t req;

	if (!l || !s->valid || s->valid & (MFS_SET_SIZE | MFS_SET_UID | MFS_SET_GID) ||
	    (sets_mode && s->mode & (S_ISUID | S_ISGID)) ||
	    (!is_own(c->inode, l, &a.size) && !new_file_prepare(c, l, &a.size)))
		return false;
	kernel_size_lower(c->inode, a.size);
	/* If the kernel resends the request, it becomes a second call. */
	c->h.xid = xid_next();
	req = call_send_logged(c, l, done_logged_attr);
	attr_to_stat(&a, &st);
	if (sets_mode)
		st.st_mode = S_IFREG | (s->mode & 07777);
	if (req)
		fuse_reply_attr(req, &st, 0.0);
	return true;
}

/* A link or rename would have ended the grant. Until the reply, lookups follow the entry. */
bool own_file_unlink(struct call *c, call_fn *done)
{
	_cleanup_log_ struct job_log *l = job_log_of_caller(c->req, c->peer);
	_cleanup_inode_ struct inode *i = l ? inode_at(c->inode->id, c->name) : NULL;
	fuse_req_t req;

	if (queue_has_request(c->peer)) {
		call_refuse(c, 0);
		return true;
	}
	if (!i || !is_own(i, l, NULL) || !deleg_may_write_dir(c))
		return false;
	name_cache_revoke(c->inode, c->name);
	c->h.op = MFS_OP_REMOVE;
	c->h.flags |= MFS_FLAG_HAS_LOG;
	mfs_put_fh(&c->out, &i->fh);
	pack_raw(&c->out, c->name, strlen(c->name));
	c->inode2 = steal_ptr(i);
	req = call_send_logged(c, l, done);
	if (req)
		fuse_reply_err(req, 0);
	return true;
}
