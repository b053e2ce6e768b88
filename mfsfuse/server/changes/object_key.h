/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names a directory or file in the way that fanotify(7) does in its events. */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_OBJECT_KEY_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_OBJECT_KEY_H

#include <fcntl.h>

#include "mfsfuse/wire/wire.h"

#define OBJECT_HANDLE_MAX MFS_FH_DATA

/* Identifies a directory or file as fanotify does. Unused bytes are zero, as this is a hash key. */
struct object_key {
	uint64_t fsid;
	int32_t type;
	uint32_t len;
	uint8_t data[OBJECT_HANDLE_MAX];
};

/*
 * Gets the key of @fd. Returns 0, or a negative errno if its file system does not report all
 * changes.
 */
int object_key(int fd, struct object_key *ret);

/* Opens the result of object_key() through @mount. Needs root. Returns a descriptor or -1. */
int object_key_open(int mount, const struct object_key *key, int flags);
/* Returns the key of a handle, without its fsid. The key of a long handle is a hash. */
struct object_key object_key_of_handle(const struct file_handle *fh);

/*
 * NFS has no file system ID, and two overlays may have the same. So the keys of such a file system
 * hold its @device (struct mount_info) instead. The first returns 0 or a negative errno.
 */
int object_key_on_device(uint32_t device, int fd, struct object_key *ret);
void object_key_set_device(struct object_key *key, uint32_t device);

#endif
