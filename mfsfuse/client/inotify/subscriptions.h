/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * File events for programs on this node: has the servers tell of changes to files that are watched
 * here, and passes them on to mosix-mfs-inotify. replay.h has the whole way.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_SUBSCRIPTIONS_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_SUBSCRIPTIONS_H

#include "mfsfuse/client/client.h"

/* When the file system is mounted. */
int events_start(const char *mountpoint);

/* Of the peer's thread. */

/* A connection is up: the server may have forgotten us, and there may have been changes meanwhile.
 */
void events_up(struct peer *p);
/* An MFS_OP_EVENT. 0 or -EPROTO. */
int events_take(struct peer *p, const struct mfs_hdr *h, const uint8_t *body);

#endif
