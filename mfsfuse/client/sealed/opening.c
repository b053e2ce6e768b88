/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the kernel's question about an ACL into an OPEN; see opening.h. */
#include "mfsfuse/client/sealed/opening.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_reads.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/ops/xattr.h"
#include "mfsfuse/client/sealed/readers.h"
#include "mfsfuse/client/transport/outbox.h"

/* ------------------------------------------------------------------ the ACL */

/* Prepares the question to the server. On failure, answers @req and returns NULL. */
static struct call *acl_call(fuse_req_t req, struct inode *i, size_t size)
{
	struct call *c = call_new(req, MFS_OP_GETXATTR, i, strlen(ACL_XATTR));

	if (c) {
		c->h.xid = xid_next(); /* an OPEN may have had the request's number */
		c->h.a = c->size = size;
		pack_raw(&c->out, ACL_XATTR, strlen(ACL_XATTR));
	}
	return c;
}

/* A file system without POSIX ACLs may have others, which only the server's OPEN has checked. */
static void done_acl(struct call *c, struct result *r)
{
	if (r->err == EOPNOTSUPP)
		r->err = c->off ? EACCES : ENODATA;
	done_xattr(c, r);
}

/*
 * An invalidation makes the kernel ignore the attributes that are on their way to it, so a user
 * must not be able to repeat it.
 */
static void send_acl_call(void *call)
{
	struct call *c = call;
	struct inode *i = c->inode;
	const bool has_none = deleg_rules_out_acl(i), is_loose = !has_none && !deleg_holds(i);

	deleg_keep(i);
	if (!atomic_exchange(&i->has_loose_acl, is_loose) && is_loose && !inode_is_dir(i))
		kernel_drop_attr(i);
	if (has_none)
		call_refuse(c, ENODATA);
	else
		call_send(c, done_acl);
}

/* ------------------------------------------------------------------ the OPEN */

/* Returns false if the kernel may have pages of an earlier version. */
static bool take_opened(struct call *c, struct result *r, const struct mfs_attr *a)
{
	bool is_same;

	deleg_take_file(c->file, result_grants(c, r), a);
	first_bytes_take(c->file, a, &r->in);
	is_same = inode_update(c->inode, a, true);
	reader_offer(c->file);
	return is_same || !inode_may_have_pages(c->inode);
}

static bool list_reader(struct file *f)
{
	LOCK_SCOPE(&f->peer->lock);
	f->rec->released = false;
	return file_list(f);
}

/* A user who may not read the file may still execute it or read its ACL; the kernel decides. */
static void opening_done(struct call *c, struct result *r)
{
	const bool may_be_open = !r->err || (!r->h && c->frame.was_sent);
	bool has_valid_pages = true;
	struct call *acl = NULL;
	struct mfs_attr a;

	FAIL_POINT("mfs/sealed-open");
	if (result_attr(c, r, &a) && !list_reader(c->file))
		r->err = ENFILE;
	if (r->err)
		file_free(c->file, may_be_open);
	else
		has_valid_pages = take_opened(c, r, &a);
	if (c->req && (!r->err || r->err == EACCES))
		acl = acl_call(c->req, c->inode, c->size);
	else
		done_err(c, r);
	if (acl)
		acl->off = r->err == EACCES;
	if (has_valid_pages) {
		if (acl)
			send_acl_call(acl);
	} else if (!kernel_drop_pages_soon(c->inode, TASK_PAGES, acl ? send_acl_call : NULL, acl)) {
		if (acl)
			call_refuse(acl, ENOMEM);
	}
}

/* Until the reply its record counts as released, so the next mosix-mfs would close the file. */
static struct file *new_reader(struct inode *i)
{
	struct file *f = file_new(NULL, i, O_RDONLY, false);

	if (!f)
		return NULL;
	f->role = FILE_READER;
	f->pins = 1;
	if (!file_record(f, i)) {
		file_free(f, false);
		return NULL;
	}
	f->rec->released = true;
	return f;
}

static struct call *opening_call(fuse_req_t req, struct inode *i)
{
	struct call *c = call_new(req, MFS_OP_OPEN, i, 0);

	if (!c)
		return NULL;
	c->file = new_reader(i);
	if (!c->file) {
		call_refuse(c, ENFILE);
		return NULL;
	}
	/* A resent request must not get the reply for an earlier process's file. */
	c->h.xid = c->h.file = c->file->id;
	return c;
}

static void send_open(fuse_req_t req, struct inode *i, size_t acl_size)
{
	struct call *c = opening_call(req, i);

	if (!c)
		return;
	c->size = acl_size;
	if (req)
		first_bytes_ask(c);
	call_send(c, opening_done);
}

static bool needs_open(struct inode *i)
{
	return S_ISREG(inode_attr(i).mode) && !deleg_holds(i);
}

void opening_answer_acl(fuse_req_t req, struct inode *i, size_t size)
{
	struct call *c;

	if (needs_open(i)) {
		send_open(req, i, size);
		return;
	}
	c = acl_call(req, i, size);
	if (c)
		send_acl_call(c);
}

void opening_catch_up(struct inode *i)
{
	if (needs_open(i))
		send_open(NULL, i, 0);
}
