/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the locks that a job holds on files in /mfs, for the guest and the worker. The serving node
 * holds these locks, so neither this node's kernel nor criu knows of them.
 */
#ifndef MOSIX_CKPT_STATE_REMOTE_LOCKS_H
#define MOSIX_CKPT_STATE_REMOTE_LOCKS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "ckpt/images.pb-c.h"

/* State of a query over many processes. It stops asking once mosix-mfs reports no locks at all. */
struct remote_locks {
	bool mfs_has_none;
};

/* True if a write lock is held through descriptor @fd of process @pid. */
bool remote_locks_has_writer(struct remote_locks *l, pid_t pid, int fd);
/*
 * Calls @fn for each lock that a process holds, in criu's format, until it returns non-zero, and
 * returns that value. Returns -E2BIG if a file has too many locks to list.
 */
int remote_locks_each(struct remote_locks *l, pid_t pid,
		      int (*fn)(void *arg, const Image__FileLock *lock), void *arg);

#endif
