/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inotify(7) reports only what the node's own kernel does. So changes that other nodes make to
 * files watched here are replayed on this node's mount. This header is the protocol for that:
 *
 * - mosix-mfs-inotify finds the watches and reports them to mosix-mfs (struct watcher).
 * - mosix-mfs subscribes to the servers' events and passes them on (struct change).
 * - mosix-mfs-inotify repeats the change on the mount, as a user who does not exist.
 * - mosix-mfs shows that user the names as they were before, accepts operations whose result is
 *   already true, and sends none of them to a server.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_REPLAY_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_REPLAY_H

#include <stdint.h>
#include <sys/inotify.h>

#include "mfsfuse/wire/wire.h"

/* The replay user's uid. Its low bits carry enum replay_flag. */
#define REPLAY_UID 0xffffff00u
#define REPLAY_UID_FLAGS 0x1fu

enum replay_flag {
	REPLAY_NAMES = 1,      /* a name changes */
	REPLAY_DIR = 2,        /* the name is a directory's */
	REPLAY_GONE = 4,       /* the name no longer exists */
	REPLAY_UNKNOWN = 8,    /* the other end of the rename is unknown */
	REPLAY_UNWATCHED = 16, /* change attributes only if nobody watches the file itself */
};

/*
 * A directory in the root that only the replay user can see. A rename between a watched and an
 * unwatched directory is replayed to or from REPLAY_SOMETHING in it. A watched inode itself appears
 * in it under its number in hexadecimal, so that it can be removed or renamed.
 */
#define REPLAY_ELSEWHERE ".elsewhere"
#define REPLAY_SOMETHING "-"

/*
 * Says that a user's programs watch an inode. mask 0: the watch has ended. inode 0: the scan is
 * complete.
 */
struct watcher {
	uint64_t inode;
	uint64_t job; /* the first that was found with this watch, or 0 */
	uint32_t uid, gid;
	uint32_t mask; /* inotify(7) events */
};

struct change {
	uint64_t inode;     /* the directory of `name`; without a name, the file itself */
	uint64_t new_inode; /* the new directory of a rename; 0: see mask */
	uint32_t mask;      /* inotify(7) events */
	char name[MFS_NAME_MAX + 1];
	char new_name[MFS_NAME_MAX + 1];
	bool is_sealed; /* the inodes are those of the sealed mount */
};

#endif
