/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The server's operations on extended attributes, which include access control lists. */
#include <errno.h>
#include <sys/xattr.h>
#include <linux/limits.h>

#include "common/cleanup.h"
#include "common/files/file_birth.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/handles.h"
#include "mfsfuse/server/ops/handlers.h"

static int xattr_name(const char *s, size_t len, char ret[XATTR_NAME_MAX + 1])
{
	if (len == 0 || len > XATTR_NAME_MAX || memchr(s, '\0', len))
		return len > XATTR_NAME_MAX ? -ERANGE : -EINVAL;
	memcpy(ret, s, len);
	ret[len] = '\0';
	return 0;
}

static int open_node_as_user(struct request *rq, int empty, struct inode_fd *ret)
{
	int r = inode_fd_open_real(rq->s, &rq->h.node, empty, ret);

	return r < 0 ? r : request_become(rq);
}

int op_setxattr(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	_cleanup_mutation_ struct mutation m = {.begun = false};
	char name[XATTR_NAME_MAX + 1];
	const char *s;
	size_t len;
	int r;

	s = mfs_get_string(&in, &len);
	if (in.failed || in.len > MFS_XATTR_MAX ||
	    rq->h.a & ~(uint64_t)(XATTR_CREATE | XATTR_REPLACE))
		return -EINVAL;
	r = xattr_name(s, len, name);
	if (r == 0)
		r = open_node_as_user(rq, -EROFS, &node);
	if (r < 0)
		return r;
	mutation_begin_inode(&m, rq, node.fd);
	/* A resent request may find the attribute that it has created itself. */
	if (rq->may_have_run)
		rq->h.a = 0;
	r = setxattr(fd_path(node.fd).s, name, in.data, in.len, (int)rq->h.a);
	return r < 0 ? -errno : 0;
}

/*
 * Completes a reply whose value is already in rp->out. @size is the size of the user's buffer, or 0
 * if the user asks only for the size.
 */
static int put_size(struct reply *rp, ssize_t n, uint64_t size)
{
	if (n < 0)
		return -errno;
	rp->h.a = (uint64_t)n;
	if (size)
		rp->out.len = (size_t)n;
	return 0;
}

int op_getxattr(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	uint64_t size = rq->h.a < MFS_XATTR_MAX ? rq->h.a : MFS_XATTR_MAX;
	char name[XATTR_NAME_MAX + 1];
	int r;

	r = xattr_name((const char *)rq->body, rq->h.len, name);
	if (r == 0)
		r = open_node_as_user(rq, -ENODATA, &node);
	if (r < 0)
		return r;
	if (strcmp(name, FILE_BIRTH_XATTR) == 0 && size == sizeof(int64_t)) {
		le_put(rp->out.data, (uint64_t)file_birth_here(node.fd), sizeof(int64_t));
		return put_size(rp, (ssize_t)size, size);
	}
	return put_size(rp, getxattr(fd_path(node.fd).s, name, rp->out.data, size), size);
}

int op_listxattr(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	uint64_t size = rq->h.a < MFS_XATTR_MAX ? rq->h.a : MFS_XATTR_MAX;
	int r;

	r = inode_fd_open(rq->s, &rq->h.node, &node);
	if (r < 0 || node.fd < 0)
		return r;
	r = request_become(rq);
	if (r < 0)
		return r;
	return put_size(rp, listxattr(fd_path(node.fd).s, (char *)rp->out.data, size), size);
}

int op_removexattr(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	_cleanup_mutation_ struct mutation m = {.begun = false};
	char name[XATTR_NAME_MAX + 1];
	int r;

	r = xattr_name((const char *)rq->body, rq->h.len, name);
	if (r == 0)
		r = open_node_as_user(rq, -EROFS, &node);
	if (r < 0)
		return r;
	mutation_begin_inode(&m, rq, node.fd);
	r = removexattr(fd_path(node.fd).s, name) < 0 ? -errno : 0;
	return r == -ENODATA && rq->may_have_run ? 0 : r;
}
