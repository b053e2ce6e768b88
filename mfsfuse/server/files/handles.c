/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens persistent handles and pins; see handles.h. */
#include "mfsfuse/server/files/handles.h"

#include "common/fd.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/session/fleeting_files.h"
#include "mfsfuse/server/session/pins.h"

/* If the pin is gone, an open file may still lead to its inode. */
static int open_pin(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret)
{
	_cleanup_file_ref_ struct file_ref file = {.s = s};
	struct pin *pin = NULL;
	int fd = pin_open(s, fh, &pin);

	if (fd < 0 && served_file_get_by_node(s, fh, &file.f) == 0)
		fd = reopen_fd(file.f->fd, O_PATH);
	if (fd < 0)
		return fd;
	*ret = (struct inode_fd){.fd = fd, .owned = !pin, .pin = pin, .s = s};
	return 0;
}

int inode_fd_open(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret)
{
	int fd;

	*ret = (struct inode_fd)INODE_FD_NULL;
	credentials_raise();
	switch ((enum mfs_fh_kind)fh->kind) {
	case MFS_FH_ROOT:
		ret->fd = server.root;
		return 0;
	case MFS_FH_EMPTY:
		return 0;
	case MFS_FH_PIN:
		return open_pin(s, fh, ret);
	case MFS_FH_HANDLE:
		fd = mounts_open_handle(fh);
		if (fd == -ESTALE)
			fd = fleeting_open(fh);
		if (fd < 0)
			return fd;
		ret->fd = fd;
		ret->owned = true;
		return 0;
	case _MFS_FH_N:
		break;
	}
	return -ESTALE;
}

int inode_fd_open_real(struct session *s, const struct mfs_fh *fh, int empty, struct inode_fd *ret)
{
	int r = inode_fd_open(s, fh, ret);

	if (r < 0)
		return r;
	return ret->fd < 0 ? empty : 0;
}

void inode_fd_done(struct inode_fd *n)
{
	if (n->owned)
		fd_close(n->fd);
	if (n->pin)
		pin_put(n->s, n->pin);
	*n = (struct inode_fd)INODE_FD_NULL;
}

int request_inode(struct request *rq, int empty, struct file_ref *file, struct inode_fd *node)
{
	int r;

	file->s = rq->s;
	if (rq->h.file && served_file_get(rq->s, rq->h.file, &file->f) == 0)
		return file->f->fd;
	r = inode_fd_open_real(rq->s, &rq->h.node, empty, node);
	return r < 0 ? r : node->fd;
}

int request_opendir(struct request *rq)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	int r = inode_fd_open_real(rq->s, &rq->h.node, rq->h.node.type ? -ELOOP : -ENOENT, &node);

	if (r == 0)
		r = request_become(rq);
	return r < 0 ? r : reopen_fd(node.fd, O_RDONLY | O_DIRECTORY);
}
