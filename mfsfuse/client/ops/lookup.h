/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations that find and forget inodes. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_LOOKUP_H
#define MOSIX_MFSFUSE_CLIENT_OPS_LOOKUP_H

#include "mfsfuse/client/inodes/calls.h"

/* Answers with an entry, from the attributes at the start of the reply. */
void done_entry(struct call *c, struct result *r);
/* Like inode_at(), with references as in inode_learn(). */
struct inode *inode_remembered(uint64_t parent, const char *name);
void client_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void client_forget_one(fuse_req_t req, fuse_ino_t ino, uint64_t n);
void client_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *f);

#endif
