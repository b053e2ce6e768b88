/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the new copy of a job find the locks of the old one (doc/files.md). An offer names an open
 * file description that holds locks, by a random ticket. Clients offer descriptors of the server
 * (MFS_OP_OFFER_LOCKS); a job that leaves this node offers its own (MFS_LOCKS_SOCK).
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_OFFERS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_OFFERS_H

#include "common/mfs/ioctl.h"

/*
 * Offers @fd; one that is on offer already keeps its ticket. @companion, or -1, is the descriptor
 * through which the frozen job reads and writes the same file, and must hold no lock. Borrows both
 * until lock_offer_withdraw(). Returns 0 or a negative errno.
 */
int lock_offer_make(int fd, int companion, struct mfs_ticket *ret);
/* Call this before an offered descriptor or a companion is closed or replaced. */
void lock_offer_withdraw(int fd);
/* Returns a new descriptor of the offered description, or a negative errno: -ENOLCK if unknown. */
int lock_offer_copy(const struct mfs_ticket *ticket);
/* Like lock_offer_copy(), for an offer that must concern the inode of @file. */
int lock_offer_take(const struct mfs_ticket *ticket, int file);
/* True if the kernel counts no open file of the inode besides the offer's own two. */
bool lock_offer_is_alone(const struct mfs_ticket *ticket);

#endif
