/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether any program on this node has a file open. The kernel's test for that, a write
 * lease, allows only one open file description. So the server gives up for a moment those that it
 * has for its clients, which can take no lock during a transfer anyway (transfers.h).
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_OWN_OPENS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_OWN_OPENS_H

#include "mfsfuse/wire/wire.h"

/*
 * True if nobody but clients has the inode of @fd open, and only @fd holds a lock on it. A transfer
 * must cover that inode, whose handle is @node. May return false if a client is using it just now.
 */
bool own_opens_are_all(int fd, const struct mfs_fh *node);
/* Only makes the clients' requests for record locks wait for that transfer. False if one goes on.
 */
bool own_opens_end_requests(const struct mfs_fh *node);

#endif
