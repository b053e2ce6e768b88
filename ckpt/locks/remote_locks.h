/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the locks that a job holds on files in /mfs, for the guest and the worker. The serving node
 * holds these locks, so neither this node's kernel nor criu knows of them.
 */
#ifndef MOSIX_CKPT_LOCKS_REMOTE_LOCKS_H
#define MOSIX_CKPT_LOCKS_REMOTE_LOCKS_H

#include <stddef.h>
#include <sys/types.h>

#include "ckpt/images.pb-c.h"
#include "ckpt/process/snapshot.h"
#include "common/mfs/ioctl.h"

/* State of a query over many processes. It stops asking once mosix-mfs reports no locks at all. */
struct remote_locks {
	bool mfs_has_none;
};

/* The values are those of criu's images. */
enum lock_kind {
	LOCK_KIND_POSIX = 1,
	LOCK_KIND_FLOCK = 2,
	LOCK_KIND_OFD = 4,
	LOCK_KIND_LEASE = 8,
};

/* The locks that a process holds through one descriptor. */
struct descriptor_locks {
	bool remote;                  /* a server of /mfs has them */
	bool incomplete;              /* there are too many, or the holder of one is unknown */
	unsigned int held, exclusive; /* enum lock_kind: all locks, and the write locks */
	uint32_t flock;               /* LOCK_SH, LOCK_EX or 0 */
	uint32_t count;
	struct mfs_record_lock list[MFS_LOCKS_MAX];
	uint8_t kinds[MFS_LOCKS_MAX]; /* of each entry; 0 if it belongs to another process */
};

/* Fills @ret, which starts zeroed, with the locks on descriptor @fd of process @pid. */
void remote_locks_get(struct remote_locks *l, pid_t pid, int fd, struct descriptor_locks *ret);
/* True if mosix-mfs and the server of that file can hand locks to another copy. */
bool remote_locks_can_offer(pid_t pid, int fd);
/*
 * Calls @fn for each lock that the job holds, in criu's format, until it returns non-zero, and
 * returns that value. Returns -E2BIG if a file has too many locks to list.
 */
int remote_locks_each(struct snapshot *s, int (*fn)(void *arg, const Image__FileLock *lock),
		      void *arg);

#endif
