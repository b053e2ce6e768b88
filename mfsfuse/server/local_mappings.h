/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Refuses shared mappings to this node's own processes while a client may have the file mapped and
 * nobody uses locks: mmap(2) fails with EBUSY. Only Linux 6.14 and later ask before they map a
 * file, and only on ext4, xfs and btrfs. Elsewhere the administrator can have the open for reading
 * and writing fail with EPERM instead, while a client really has the file mapped.
 *
 * The kernel asks about each read and write, too. So the gate ignores all three until a local
 * process opens the file for reading and writing.
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCAL_MAPPINGS_H
#define MOSIX_MFSFUSE_SERVER_LOCAL_MAPPINGS_H

#include <stdbool.h>

void local_maps_start(void);
void local_maps_guard_opens(bool on);
/* Guards the file against processes that open it from now on. */
void local_maps_guard(int fd);
void local_maps_release(int fd);

#endif
