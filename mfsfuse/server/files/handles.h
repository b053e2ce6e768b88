/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the protocol's handles into inodes. session/attributes.h does the reverse. */
#ifndef MOSIX_MFSFUSE_SERVER_FILES_HANDLES_H
#define MOSIX_MFSFUSE_SERVER_FILES_HANDLES_H

#include "common/cleanup.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/wire/wire.h"

/* An O_PATH descriptor of the inode that a handle names. */
struct inode_fd {
	int fd;     /* -1: a directory that is shown empty */
	bool owned; /* inode_fd_done() closes fd */
	struct pin *pin;
	struct session *s;
};
#define INODE_FD_NULL {.fd = -1}

int inode_fd_open(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret);
/* The same, but returns @empty (a negative errno) for a directory that is shown empty. */
int inode_fd_open_real(struct session *s, const struct mfs_fh *fh, int empty, struct inode_fd *ret);
void inode_fd_done(struct inode_fd *n);
#define _cleanup_inode_fd_ _cleanup_(inode_fd_done)

/*
 * Returns a descriptor for the request's inode. It prefers that of the open file, which works even
 * after the last unlink. @empty is the error for a directory that is shown empty.
 */
int request_inode(struct request *rq, int empty, struct file_ref *file, struct inode_fd *node);
/* Opens the request's directory as the request's user. */
int request_opendir(struct request *rq);

#endif
