/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Transfers a job's write locks to its new copy on this node, which takes them in the kernel like
 * any local program (doc/files.md). The server has to release them for that. It does so only while
 * no running program of this node has the file open. Until the transfer ends, it keeps others from
 * opening the file, and its clients from locking it.
 *
 * An outgoing transfer is the reverse, for POSIX locks that leave this node. The server offers a
 * description without locks, reserves these for the old copy, and takes them when that copy has
 * ended.
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_TRANSFERS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_TRANSFERS_H

#include <fcntl.h>

#include "common/mfs/ioctl.h"

struct lock_transfer;

/* Starts the gate. */
void lock_transfers_start(void);
/*
 * Releases the offered locks. Only the guest and its descendants may open their file from now on.
 * @rivals is a socket for struct mfs_rivals, which is borrowed until the end, or -1. Returns 0, or
 * one of the errors of MFS_LOCKS_BORROW as a negative errno.
 */
int lock_transfer_begin_in(const struct mfs_locks_request *rq, int rivals,
			   struct lock_transfer **ret);
/*
 * Like lock_transfer_begin_in(), for the locks that a frozen process holds through @fd, which is
 * borrowed. Returns 0, or one of the errors of MFS_LOCKS_PLEDGE as a negative errno.
 */
int lock_transfer_begin_out(const struct mfs_locks_request *rq, int fd,
			    struct mfs_ticket *ret_ticket, struct lock_transfer **ret);
/* Returns a borrowed pidfd of the process that holds outgoing locks, or -1 for incoming ones. */
int lock_transfer_holder(const struct lock_transfer *t);
/*
 * Ends and frees @t. Unless the copy on this node @keeps the locks, waits until the other one has
 * them. A process that still lives keeps its outgoing locks.
 */
void lock_transfer_end(struct lock_transfer *t, bool keeps);
/*
 * True while a transfer forbids clients to take or test a lock on @fd's file. @wanted is the record
 * lock to be taken, or NULL.
 */
bool lock_transfers_cover(int fd, const struct flock *wanted);

#endif
