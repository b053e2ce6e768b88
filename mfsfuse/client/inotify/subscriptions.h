/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs subscribes at the servers to changes of files that programs on this node watch, and
 * passes them on to mosix-mfs-inotify. replay.h describes the whole path.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_SUBSCRIPTIONS_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_SUBSCRIPTIONS_H

#include "mfsfuse/client/transport/peers.h"

/* Starts mosix-mfs-inotify. Call it once the file system is mounted. */
int subscriptions_start(const char *mountpoint);

/* For the peer's thread only. */

/*
 * Marks the subscriptions for renewal on a new connection: the server may have forgotten them, and
 * files may have changed meanwhile.
 */
void subscriptions_renew(struct peer *p);
/* Processes an MFS_OP_EVENT. Returns 0 or -EPROTO. */
int subscriptions_take_event(struct peer *p, const struct mfs_hdr *h, const uint8_t *body);

#endif
