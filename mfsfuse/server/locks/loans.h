/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lends a job's write locks to its new copy on this node, which takes them in the kernel like any
 * local program (doc/files.md). The server has to release them for that. It does so only while
 * nobody else has the file open, and keeps everybody else from opening it until the loan ends.
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_LOANS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_LOANS_H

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
/* Ends and frees @l. Unless the new copy @keeps the locks, waits until the old one has them again.
 */
void loan_end(struct loan *l, bool keeps);
/* True while the locks of @fd's file are lent. No client may then take or test a lock on it. */
bool loans_cover(int fd);

#endif
