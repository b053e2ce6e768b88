/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The two tasks of mosix-mfs-inotify, which its main loop calls: finding the inotify watches on the
 * mount (scan_watches.c), and replaying other nodes' changes there (replay_changes.c).
 *
 * The program exists because the kernel neither tells a FUSE file system about watches nor lets it
 * raise events for changes: only a system call on the mount does that. mosix-mfs has to answer
 * those system calls, so a separate process makes them. replay.h has the protocol between the two.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_SCAN_AND_REPLAY_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_SCAN_AND_REPLAY_H

#include "mfsfuse/client/inotify/replay.h"

/*
 * The handle_type (see open_by_handle_at(2)) with which the kernel identifies an inode of a FUSE
 * mount. Such a handle has three 32-bit words: the upper and lower half of inode->id, and the
 * inode's generation number, which mosix-mfs always sets to 1. It is unrelated to struct mfs_fh and
 * to the handle of an open file (fi->fh).
 */
#define FUSE_HANDLE_TYPE 0x81

/*
 * Scans the processes of jobs (all processes, if this node has no cgroup for jobs) and sends to
 * @sock the watches that were added or removed on the file systems at @mountpoint and at @sealed,
 * which may be NULL. Returns 0, or a negative errno if sending fails.
 */
int inotify_scan(const char *mountpoint, const char *sealed, int sock);

/* Replays the change on the mount, so that the kernel generates its inotify events. */
void inotify_replay(const char *mountpoint, const struct change *c);

#endif
