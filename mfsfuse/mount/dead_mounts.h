/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A place where the file system is mounted shows the mount that was there at the time. When
 * mosix-mfs has to make a new one these places stay dead until they are mounted anew.
 */
#ifndef MOSIX_MFSFUSE_MOUNT_DEAD_MOUNTS_H
#define MOSIX_MFSFUSE_MOUNT_DEAD_MOUNTS_H

/* Takes each dead one away, and calls @again with the options that it had. */
void mount_dead_each(void (*again)(const char *target, char *options));

#endif
