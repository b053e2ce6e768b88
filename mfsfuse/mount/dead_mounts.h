/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves "mount.mfs --again". A mount point such as /mfs is a bind of the FUSE mount that existed
 * at the time. When mosix-mfs has to create a new mount, the binds stay dead until they are mounted
 * again.
 */
#ifndef MOSIX_MFSFUSE_MOUNT_DEAD_MOUNTS_H
#define MOSIX_MFSFUSE_MOUNT_DEAD_MOUNTS_H

/* Unmounts each dead bind, and calls @again with its path and former options. */
void mount_dead_each(void (*again)(const char *target, char *options));

#endif
