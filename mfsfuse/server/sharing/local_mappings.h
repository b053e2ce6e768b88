/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes mosix-mfsd refuse shared mappings to this node's own processes while a client may have the
 * file mapped and no program uses locks. mmap(2) waits for jobs to come home, or fails with EBUSY.
 * Only Linux 6.14 and later send a permission event for mmap(2), and only on ext4, xfs and btrfs.
 * Elsewhere an open for reading and writing waits instead, or fails with EPERM, while a client
 * really has the file mapped.
 *
 * The kernel sends the same event for each read and write. So the gate ignores all three calls
 * until a local process opens the file for reading and writing.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_LOCAL_MAPPINGS_H
#define MOSIX_MFSFUSE_SERVER_SHARING_LOCAL_MAPPINGS_H

void local_maps_start(void);
/* Guards the file against processes that open it from now on. */
void local_maps_guard(int fd);
void local_maps_release(int fd);

#endif
