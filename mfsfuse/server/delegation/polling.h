/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Watches the delegated files of overlayfs, ZFS and NFS, which report only some of their changes
 * (doc/files.md). Threads compare each object with the version that was granted, and
 * recall it if it differs. A round makes them ask the servers of NFS at once.
 *
 * NFS may hang, so nothing here touches a file under deleg.lock, and each file system has threads
 * of its own. All functions but the first need that lock.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_POLLING_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_POLLING_H

#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/delegation/object.h"

struct polled_version {
	uint64_t device, inode, size;
	int64_t mtime, ctime;
	uint32_t mtime_ns, ctime_ns, mode, links;
};

/* Reads the version of @fd, which lies on @mount. Returns false if it must not be delegated. */
bool polling_admit(int fd, const struct mount_info *mount, struct polled_version *ret);
/*
 * Starts to watch the object of the new hold @h, with the thread's present identity. It drops the
 * lock meanwhile, so @h may be gone afterwards. Returns false if the object cannot be watched.
 */
bool polling_watch(struct hold *h, int fd, const struct mount_info *mount,
		   const struct polled_version *version);
/* Call this before any object is freed. */
void polling_forget(struct object *o);
/* Starts the checks that are due. Call this a few times a second. */
void polling_tick(void);

/* Returns the number of a new round, or 0 if nothing on NFS is delegated. */
uint64_t polling_begin_round(void);
/*
 * Returns true once each object is confirmed or being recalled. With @is_overdue it recalls the
 * rest. deleg_barrier_wake() announces progress.
 */
bool polling_end_round(uint64_t round, bool is_overdue);

#endif
