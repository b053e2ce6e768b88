/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells whether a disk has so much room that a client may answer writes before they arrive. */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_DISK_ROOM_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_DISK_ROOM_H

/*
 * True if the file system of @fd and the quotas of its owner, group and project have room for 256
 * MiB. Needs the server's capabilities for the quota of another user.
 */
bool disk_has_room(int fd);

#endif
