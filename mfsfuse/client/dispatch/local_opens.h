/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Local opens: mosix-mfs opens delegated files for reading without telling the server.
 *
 * It opens such a file at the server when a read misses the kernel's page cache, or when the
 * delegation ends. The server keeps a descriptor for that, so this works even for a file that has
 * lost its name. A directory is opened at the server when the delegation ends; until then the
 * server opens it for each read request.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_LOCAL_OPENS_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_LOCAL_OPENS_H

#include "mfsfuse/client/inodes/calls.h"

/* Answer an open without the server if a grant allows that. Return true if they have answered. */
bool local_open(fuse_req_t req, struct inode *i, struct fuse_file_info *fi);
bool local_opendir(fuse_req_t req, struct inode *i, struct fuse_file_info *fi);
/*
 * Sends a call about an open file, after opening the file at the server if it was opened locally.
 */
void local_call(struct call *c, call_fn *done);
/* Opens the inode's local opens at the server. With @wait, returns only when that is done. */
void local_open_at_server(struct inode *i, bool wait);

#endif
