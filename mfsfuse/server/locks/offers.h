/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the new copy of a job find the locks of the old one (doc/files.md). An offer names an open
 * file description that holds locks, by a random ticket. Clients offer descriptors of the server
 * (MFS_OP_OFFER_LOCKS); a job that leaves this node offers its own (MFS_LOCKS_SOCK).
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_OFFERS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_OFFERS_H

#include "common/mfs/ioctl.h"
#include "mfsfuse/wire/wire.h"

/*
 * Offers @fd, and borrows it until lock_offer_withdraw(). One that is on offer already keeps its
 * ticket. @node is the file's handle, or NULL if no client offers it. Returns 0 or a negative
 * errno.
 */
int lock_offer_make(int fd, const struct mfs_fh *node, struct mfs_ticket *ret);
/* Call this before an offered descriptor is closed or replaced. */
void lock_offer_withdraw(int fd);
/* Returns a new descriptor of the offered description, or a negative errno: -ENOLCK if unknown. */
int lock_offer_copy(const struct mfs_ticket *ticket);
/* Like lock_offer_copy(), for an offer that must concern the inode of @file. */
int lock_offer_take(const struct mfs_ticket *ticket, int file);
/* Gets the handle that came with the offer. Returns false if that is unknown. */
bool lock_offer_find_node(const struct mfs_ticket *ticket, struct mfs_fh *ret);

#endif
