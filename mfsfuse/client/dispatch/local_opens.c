/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens delegated files without the server, and at the server later. See local_opens.h. */
#include "mfsfuse/client/dispatch/local_opens.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/kept_pages.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/delegating.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/sending.h"

/* With so many REOPENs under way, an open that would add one waits for the server instead. */
#define REOPENS_AHEAD_MAX 64u
/* Home has asked NFS before the job came. Later opens must show what other machines have written.
 */
#define UNLEASED_OPEN_SECONDS 5

/* ------------------------------------------------------------------ opening */

static bool is_unleased(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return grants_are_unleased(&i->grants);
}

static bool may_open(fuse_req_t req, const struct inode *i, int flags)
{
	const bool needs_reopen = is_unleased(i);

	if (needs_reopen && !caller_job_is_new(fuse_req_ctx(req)->pid, UNLEASED_OPEN_SECONDS))
		return false;
	LOCK_SCOPE(&i->peer->lock);
	return !request_is_resent() && deleg_may_open(i, fuse_req_ctx(req)->uid, flags) &&
	       (S_ISDIR(i->grants.attr.mode) || !kernel_size_lags(i, i->grants.attr.size)) &&
	       !(needs_reopen && i->peer->reopening_unleased >= REOPENS_AHEAD_MAX);
}

/*
 * Without FLUSH, a record lock ends only with the last descriptor and mapping of the open file. So
 * only root must be able to take a lock that conflicts with it. Needs the peer's lock.
 */
static bool may_skip_flush(const struct file *f)
{
	const struct inode *i = f->inode;

	return !f->dir && f->uid != 0 && i->grants.attr.uid == 0 &&
	       !(i->grants.attr.mode & (S_IWGRP | S_IWOTH)) && !i->locks && !i->was_locked;
}

/* Returns false if the delegation has ended or memory is short; the caller then asks the server. */
static bool add_local_file(struct file *f, struct inode *i, struct fuse_file_info *fi)
{
	struct peer *p = i->peer;

	if (!file_record(f, i))
		return false;
	LOCK_SCOPE(&p->lock);
	if (!deleg_may_open(i, f->uid, f->flags) || !file_list(f))
		return false;
	f->local = f->rec->local = true;
	fi->noflush = f->flushed = f->rec->needs_lock_notice = may_skip_flush(f);
	return true;
}

static bool answer_locally(fuse_req_t req, struct inode *i, struct fuse_file_info *fi, bool dir)
{
	struct file *f = file_new(req, i, fi->flags, dir);
	int err;

	if (!f)
		return false;
	if (!add_local_file(f, i, fi)) {
		file_free(f, false);
		return false;
	}
	FAIL_POINT("mfs/opened");
	if (is_unleased(i))
		local_open_at_server(i, false);
	fi->fh = file_handle(f);
	fi->keep_cache = !dir && kept_pages_open(f);
	if (dir)
		deleg_keep_entries(i, fi);
	err = dir ? 0 : maps_open(f, fi, false);
	if (err)
		fuse_reply_err(req, err);
	if (err || fuse_reply_open(req, fi) == -ENOENT)
		file_close(f);
	return true;
}

bool local_open(fuse_req_t req, struct inode *i, struct fuse_file_info *fi)
{
	return may_open(req, i, fi->flags) && answer_locally(req, i, fi, false);
}

bool local_opendir(fuse_req_t req, struct inode *i, struct fuse_file_info *fi)
{
	return may_open(req, i, fi->flags) && answer_locally(req, i, fi, true);
}

/* ------------------------------------------------------------------ the server */

static void done_reopen(struct call *c, struct result *r)
{
	struct file *f = c->file;
	struct peer *p = f->peer;
	bool gone;

	if (r->err == EEXIST)
		r->err = 0;
	pthread_mutex_lock(&p->lock);
	/* The directory has been removed, so it has no entries. */
	if (r->err == ESTALE && f->dir)
		f->err = ENOENT;
	if (!r->err || f->err) {
		f->local = false;
		f->rec->local = false;
	}
	assert(p->reopening && f->opening);
	p->reopening--;
	p->reopening_unleased -= (unsigned int)c->off;
	gone = --f->opening == 0 && f->released;
	pthread_cond_broadcast(&p->reopened);
	pthread_mutex_unlock(&p->lock);
	if (c->parked_xid)
		call_unpark(p, c->parked_xid, r->err);
	if (gone)
		file_free(f, true);
	deleg_ask(p);
}

/* Needs the peer's lock. Returns NULL if out of memory. */
static struct call *reopen_call(struct file *f)
{
	struct call *c = call_new_internal(f->peer, MFS_OP_REOPEN, &f->inode->fh, 0);

	if (!c)
		return NULL;
	c->file = f;
	c->h.uid = f->uid; /* NFS may refuse root */
	c->h.gid = f->gid;
	c->h.file = f->id;
	c->h.a = (uint64_t)f->flags;
	f->opening++;
	f->peer->reopening++;
	c->off = grants_are_unleased(&f->inode->grants);
	f->peer->reopening_unleased += (unsigned int)c->off;
	return c;
}

void local_call(struct call *c, call_fn *done)
{
	struct peer *p = c->peer;
	struct call *o = NULL;
	bool local;

	pthread_mutex_lock(&p->lock);
	local = c->file && c->file->local;
	if (local)
		o = reopen_call(c->file);
	pthread_mutex_unlock(&p->lock);
	if (!local) {
		call_send(c, done);
		return;
	}
	if (!o) {
		call_unpark(p, call_park(c, done), ENOMEM);
		return;
	}
	/* Park the caller's call, so that the caller can be killed while the REOPEN waits. */
	o->parked_xid = call_park(c, done);
	call_send(o, done_reopen);
}

/* Returns a REOPEN for the inode's next local open that has none in flight, or NULL. */
static struct call *next_reopen_call(struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	for (struct file *f = i->files; f; f = f->next) {
		if (f->local && !f->opening && !f->released)
			return reopen_call(f);
	}
	return NULL;
}

/* Leaves out writers, which wait for the recall in turn. Needs the peer's lock. */
static bool is_reopening(const struct inode *i)
{
	const struct file *f = i->files;

	while (f && (!f->opening || (f->flags & O_ACCMODE) != O_RDONLY))
		f = f->next;
	return f;
}

/* Earlier REOPENs count too: the server may run the answer to its recall before them. */
void local_open_at_server(struct inode *i, bool wait)
{
	struct call *c;

	while ((c = next_reopen_call(i)))
		call_send(c, done_reopen);
	LOCK_SCOPE(&i->peer->lock);
	while (wait && is_reopening(i))
		pthread_cond_wait(&i->peer->reopened, &i->peer->lock);
}
