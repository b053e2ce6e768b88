/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the new copy of a job join the locks of the old one (doc/files.md). An offer names an open
 * file description that holds locks, by a random ticket. Clients offer descriptors of the server
 * (MFS_OP_OFFER_LOCKS); a job that leaves this node offers its own (MFS_LOCKS_SOCK).
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCK_OFFERS_H
#define MOSIX_MFSFUSE_SERVER_LOCK_OFFERS_H

#include "common/mfs_ioctl.h"

/*
 * Offers @fd, which it borrows until lock_offer_withdraw(). A descriptor that is on offer already
 * keeps its ticket. Returns 0 or a negative errno.
 */
int lock_offer_make(int fd, struct mfs_ticket *ret);
/* Call this before an offered descriptor is closed or replaced. Ignores any other. */
void lock_offer_withdraw(int fd);
/*
 * Returns a new descriptor of the offered description, or a negative errno: -ENOLCK if there is no
 * such offer for the inode of @file.
 */
int lock_offer_take(const struct mfs_ticket *ticket, int file);
/* Serves a connection to MFS_LOCKS_SOCK in a new thread, and takes ownership of it. */
void lock_offers_accept(int connection);

#endif
