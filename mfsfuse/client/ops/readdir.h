/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reading directories. The server sends some hundred entries at a time, with their attributes where
 * it delegates the names. The kernel takes them in smaller pieces, and need not look the names up
 * then.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_READDIR_H
#define MOSIX_MFSFUSE_CLIENT_OPS_READDIR_H

#include "mfsfuse/client/client.h"

/* An answer to the kernel that is being filled. */
struct entries {
	fuse_req_t req;
	char *buf;
	size_t size, used;
	bool plus; /* READDIRPLUS */
};

/* With e->ino 0 the kernel gets only name, number and type. False: there is no room. */
bool entries_add(struct entries *out, const char *name, const struct fuse_entry_param *e,
		 off_t next);

void cli_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void cli_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
		     struct fuse_file_info *fi);
void list_free(struct file *f);

#endif
