/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations of mosix-mfs on extended attributes. Answers without the server where a
 * delegation shows that the attribute is absent.
 */
#include "mfsfuse/client/ops/xattr.h"

#include <errno.h>
#include <string.h>

#include "common/cleanup.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/denied_names.h"

static struct call *xattr_call(fuse_req_t req, enum mfs_op op, fuse_ino_t ino, size_t room)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);

	if (!i || !i->peer) {
		fuse_reply_err(req, !i ? ESTALE : EOPNOTSUPP);
		return NULL;
	}
	return denied_answer(req, ino) ? NULL : call_new(req, op, i, room);
}

void done_xattr(struct call *c, struct result *r)
{
	if (r->err == 0 && c->size && r->in.len > c->size)
		r->err = EIO;
	if (r->err || !c->req)
		done_err(c, r);
	else if (c->size == 0)
		fuse_reply_xattr(c->req, r->h->a);
	else
		fuse_reply_buf(c->req, (const char *)r->in.data, r->in.len);
}

void client_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name, const char *value,
		     size_t size, int flags)
{
	struct call *c = xattr_call(req, MFS_OP_SETXATTR, ino, strlen(name) + 2 + size);

	if (!c)
		return;
	c->h.a = (uint32_t)flags;
	mfs_put_string(&c->out, name, strlen(name));
	pack_raw(&c->out, value, size);
	call_send(c, done_err);
}

/*
 * The kernel asks for capabilities at every exec and truncation, and a delegated or cached file
 * has none. Returns true if it has answered.
 */
static bool answer_no_capabilities(fuse_req_t req, fuse_ino_t ino, const char *name)
{
	_cleanup_inode_ struct inode *i = NULL;

	if (strcmp(name, "security.capability") != 0)
		return false;
	i = inode_get(ino);
	if (!i || !i->peer || !deleg_rules_out_capabilities(i))
		return false;
	fuse_reply_err(req, ENODATA);
	return true;
}

static bool has_no_xattrs(fuse_req_t req, fuse_ino_t ino)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);

	return i && i->peer && deleg_rules_out_xattrs(i) && !denied_error(req, i);
}

/* Returns true if the attribute can be read without read permission on the file. */
static bool is_public(const char *name)
{
	return strncmp(name, "security.", strlen("security.")) == 0 ||
	       strcmp(name, "system.posix_acl_access") == 0;
}

void client_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size)
{
	struct call *c;

	if (answer_no_capabilities(req, ino, name))
		return;
	if (is_public(name) && has_no_xattrs(req, ino)) {
		fuse_reply_err(req, ENODATA);
		return;
	}
	c = xattr_call(req, MFS_OP_GETXATTR, ino, strlen(name));
	if (!c)
		return;
	c->size = size;
	c->h.a = size;
	pack_raw(&c->out, name, strlen(name));
	call_send(c, done_xattr);
}

void client_listxattr(fuse_req_t req, fuse_ino_t ino, size_t size)
{
	struct call *c;

	if (has_no_xattrs(req, ino)) {
		if (size)
			fuse_reply_buf(req, NULL, 0);
		else
			fuse_reply_xattr(req, 0);
		return;
	}
	c = xattr_call(req, MFS_OP_LISTXATTR, ino, 0);
	if (!c)
		return;
	c->size = size;
	c->h.a = size;
	call_send(c, done_xattr);
}

void client_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name)
{
	struct call *c = xattr_call(req, MFS_OP_REMOVEXATTR, ino, strlen(name));

	if (!c)
		return;
	pack_raw(&c->out, name, strlen(name));
	call_send(c, done_err);
}
