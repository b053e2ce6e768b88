/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives delegations back, on a recall or when the server is silent. Separate threads invalidate the
 * kernel's caches, because an invalidation may wait for one of our own answers.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_RECALLS_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_RECALLS_H

#include "mfsfuse/client/transport/peers.h"

/* For the peer's thread, without its lock: ends all, because the server is silent or gone. */
void deleg_lost(struct peer *p);
/* Drops what the kernel caches from an earlier process, then enables delegations. */
void deleg_take_over(void);
/* For the peer's thread: processes an MFS_OP_RECALL. Returns 0, -EPROTO or -ENOMEM. */
int deleg_recall(struct peer *p, const struct mfs_hdr *h, const uint8_t *body);

#endif
