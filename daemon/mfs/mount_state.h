/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state that lets the mounts outlive mosix-mfs: its two FUSE connections, the memory file in
 * which it records open files, and the epoll instance of mfsfuse/client/sealed/descriptions.h. The
 * daemon holds their descriptors, and the service manager holds copies for when no daemon runs.
 */
#ifndef MOSIX_DAEMON_MFS_MOUNT_STATE_H
#define MOSIX_DAEMON_MFS_MOUNT_STATE_H

#include "daemon/base/process.h"

enum { MOUNT_FD_FUSE, MOUNT_FD_STATE, MOUNT_FD_SEALED, MOUNT_FD_EPOLL, MOUNT_FD_COUNT };

struct mfs_mount_state {
	int fds[MOUNT_FD_COUNT]; /* -1 = none */
};

/* Takes the descriptors that an earlier daemon left with the service manager, if any. */
void mfs_mount_state_init(struct mfs_mount_state *k);
void mfs_mount_state_done(struct mfs_mount_state *k);
/* Returns the connections with requests that no process has read yet, as bits by their index. */
unsigned int mfs_mount_state_waiting(const struct mfs_mount_state *k);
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
