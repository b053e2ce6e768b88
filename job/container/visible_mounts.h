/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells which mounts root reaches by their paths, without waiting for a file server.
 *
 * The path of a mount below NFS or FUSE leads through that server. Unless the kernel's cache
 * suffices, the answer comes from the last walk that a child has made in the background. Until
 * there is one the mount counts as hidden, and a job gets it as a later mount
 * (ckpt/files/later_mounts.h). The opposite guess would let no job start if root may not go there.
 *
 * Only one thread may use this module.
 */
#ifndef MOSIX_JOB_CONTAINER_VISIBLE_MOUNTS_H
#define MOSIX_JOB_CONTAINER_VISIBLE_MOUNTS_H

#include "common/system/mountinfo.h"

/* Takes the answers of the last child if it has ended, and starts the next if @table needs one. */
void visible_mounts_refresh(const struct mount_table *table);
/* False if another mount hides @m, a line of @table, or if root may not look at it. */
bool visible_mounts_has(const struct mount_table *table, const struct mountinfo *m);
/* True if it is certain now, without a child, that each mount with users' files is visible. */
bool visible_mounts_has_all(const struct mount_table *table);
/* True if @path is a directory, and has no symbolic link. Below a server the same rule holds. */
bool visible_mounts_has_tree(const struct mount_table *table, const char *path);

#endif
