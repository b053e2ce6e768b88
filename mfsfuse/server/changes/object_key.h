/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names a directory or file in the way that fanotify(7) does in its events. */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_OBJECT_KEY_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_OBJECT_KEY_H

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

#endif
