/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state that lets the mount outlive mosix-mfs: its FUSE connection to the kernel, and the
 * memory file in which it records open files. The daemon holds file descriptors of both. The
 * service manager holds copies for the time when no daemon runs.
 */
#ifndef MOSIX_DAEMON_MFS_MOUNT_STATE_H
#define MOSIX_DAEMON_MFS_MOUNT_STATE_H

#include "daemon/base/process.h"

enum { MOUNT_FD_FUSE, MOUNT_FD_STATE, MOUNT_FD_COUNT };

struct mfs_mount_state {
	int fds[MOUNT_FD_COUNT]; /* -1 = none */
};

/* Takes the descriptors that an earlier daemon left with the service manager, if any. */
void mfs_mount_state_init(struct mfs_mount_state *k);
void mfs_mount_state_done(struct mfs_mount_state *k);
/* Returns true if the kernel has requests that no process has read yet. */
bool mfs_mount_state_has_requests(const struct mfs_mount_state *k);
/* Creates new descriptors unless the current ones are usable. Returns 0 or a negative errno. */
int mfs_mount_state_prepare(struct mfs_mount_state *k);
/* Copies the descriptors from the running mosix-mfs @p. Returns 0 or a negative errno. */
int mfs_mount_state_adopt(struct mfs_mount_state *k, const struct process *p);
/*
 * Closes the descriptors, also in the service manager. The kernel then ends the mount as soon as no
 * mosix-mfs runs.
 */
void mfs_mount_state_drop(struct mfs_mount_state *k);

#endif
