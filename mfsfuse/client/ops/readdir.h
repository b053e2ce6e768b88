/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE operations of mosix-mfs that read directories. The server sends a few hundred entries at a
 * time, with attributes if it delegates the names and programs use them (ops/stat_ahead.h). The
 * kernel reads them in smaller pieces and then needs no lookup for those names.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_READDIR_H
#define MOSIX_MFSFUSE_CLIENT_OPS_READDIR_H

#include "mfsfuse/client/base/mounts.h"

/* An answer to the kernel that is being filled. */
struct entries {
	fuse_req_t req;
	char *buf;
	size_t size, used;
	bool plus; /* READDIRPLUS */
};

/*
 * Adds an entry; returns false if it does not fit. If e->ino is 0, the kernel gets only the name,
 * inode number and type.
 */
bool entries_add(struct entries *out, const char *name, const struct fuse_entry_param *e,
		 off_t next);

void client_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
		    struct fuse_file_info *fi);
void client_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			struct fuse_file_info *fi);

#endif
