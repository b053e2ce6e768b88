/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The two halves of mosix-mfs-inotify: scanning for watches and replaying changes. See replay.h. */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_HELPER_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_HELPER_H

#include "mfsfuse/client/inotify/replay.h"

/* The type of FUSE's file handles: the inode number in two halves, then the generation. */
#define HANDLE_FUSE 0x81

/*
 * Scans the processes of jobs (all processes, if this node has no cgroup for jobs) and sends to
 * @sock the watches that were added or removed on the file system at @mountpoint. Returns 0, or a
 * negative errno if sending fails.
 */
int inotify_scan(const char *mountpoint, int sock);

/* Replays the change on the mount, so that the kernel generates its inotify events. */
void inotify_replay(const char *mountpoint, const struct change *c);

#endif
