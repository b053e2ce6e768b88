/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers for the root of the mount, and for the node names in it. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_ROOT_H
#define MOSIX_MFSFUSE_CLIENT_OPS_ROOT_H

#include "mfsfuse/client/transport/peers.h"

/* Those that return bool return true if they have answered. */
void root_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
bool root_getattr(fuse_req_t req, fuse_ino_t ino);
bool root_readlink(fuse_req_t req, fuse_ino_t ino);
/* Answers a lookup with the "/" of @p, or with ENOMEM if that is NULL. */
void root_reply_peer(fuse_req_t req, struct peer *p, double entry_seconds);
/* Also lists the directories that are shown empty. */
void root_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, bool plus);

#endif
