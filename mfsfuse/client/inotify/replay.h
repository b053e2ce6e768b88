/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Programs that wait for changes of files with inotify(7) hear only what their own node's kernel
 * does. Changes that other nodes make to files that are watched here are therefore made once more:
 *
 *	mosix-mfs-inotify	finds out what is watched, and tells mosix-mfs (struct watcher);
 *	mosix-mfs		has the servers tell what happens there, and passes it on (struct
 *change); mosix-mfs-inotify	makes the change on the mount, as a user who does not exist;
 *	mosix-mfs		shows that user the names as they were before, agrees to what is
 *true by now, and sends nothing of it to a server.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_REPLAY_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_REPLAY_H

#include <stdint.h>
#include <sys/inotify.h>

#include "mfsfuse/wire/wire.h"

/* The user's number, to which flags are added. */
#define REPLAY_UID 0xffffff00u
#define REPLAY_UID_FLAGS 0xfu

enum replay_flag {
	REPLAY_NAMES = 1,   /* a name changes */
	REPLAY_DIR = 2,     /* … of a directory */
	REPLAY_GONE = 4,    /* … that is not there any more */
	REPLAY_UNKNOWN = 8, /* … and where it is by now is not known, or where it was */
};

/* A directory in the root that only this user finds. What moves between a watched directory and one
 * that is not watched goes to or comes from REPLAY_SOMETHING here. What is watched itself is here
 * under its number, in hexadecimal digits, to be removed or renamed. */
#define REPLAY_ELSEWHERE ".elsewhere"
#define REPLAY_SOMETHING "-"

/* A user's programs watch an inode. mask 0: no more. inode 0: all have been looked at. */
struct watcher {
	uint64_t inode;
	uint32_t uid, gid;
	uint32_t mask;    /* of inotify(7) */
	uint32_t seconds; /* for which changes may have been missed */
};

struct change {
	uint64_t inode;     /* a directory, if there is a name; or the thing itself */
	uint64_t new_inode; /* of something that has moved: its new directory; 0: see mask */
	uint32_t mask;      /* of inotify(7) */
	char name[MFS_NAME_MAX + 1];
	char new_name[MFS_NAME_MAX + 1];
};

#endif
