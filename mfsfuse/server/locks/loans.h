/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lends a job's write locks to its new copy on this node, which takes them in the kernel like any
 * local program (doc/files.md). The server has to release them for that. It does so only while
 * nobody else has the file open, and keeps everybody else from opening it until the loan ends.
 *
 * A pledge is the reverse, for POSIX locks that leave this node. The server offers a description
 * without locks, treats these as lent to the old copy, and takes them when that copy has ended.
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_LOANS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_LOANS_H

#include <fcntl.h>
#include <stdbool.h>

#include "common/mfs_ioctl.h"

struct loan;

/* Starts the gate. */
void loans_start(void);
/*
 * Releases the offered locks. Only the guest and its descendants may open their file from now on.
 * Returns 0, or one of the errors of MFS_LOCKS_BORROW as a negative errno.
 */
int loan_begin(const struct mfs_locks_request *rq, struct loan **ret);
/*
 * Like loan_begin(), for the locks that a frozen process holds through @fd, which is borrowed.
 * Returns 0, or one of the errors of MFS_LOCKS_PLEDGE as a negative errno.
 */
int loan_pledge(const struct mfs_locks_request *rq, int fd, struct mfs_ticket *ret_ticket,
		struct loan **ret);
/* Returns a borrowed pidfd of the process that has pledged the locks, or -1 if @l is no pledge. */
int loan_holder(const struct loan *l);
/*
 * Ends and frees @l. Unless the copy on this node @keeps the locks, waits until the other one has
 * them. A process that still lives keeps those that it has pledged.
 */
void loan_end(struct loan *l, bool keeps);
/*
 * True while a loan forbids clients to take or test a lock on @fd's file. @wanted is the record
 * lock to be taken, or NULL.
 */
bool loans_cover(int fd, const struct flock *wanted);

#endif
