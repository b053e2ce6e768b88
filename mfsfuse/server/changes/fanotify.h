/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the events of a fanotify(7) group that reports file handles and names. mosix-mfsd uses this
 * for recalls (delegation/local_changes.c) and for clients' inotify watches (file_events.c).
 */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_FANOTIFY_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_FANOTIFY_H

#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/fanotify.h>

#include "mfsfuse/server/changes/object_key.h"

/* A directory or file. */
struct fan_object {
	bool known;
	struct object_key key;
	const char *name; /* in this directory; NULL, "." or "": the object itself */
};

struct fan_event {
	uint64_t mask; /* FAN_Q_OVERFLOW: events were lost; no other field is set */
	pid_t tid;     /* the thread that made the change */
	struct fan_object dir, self;
	struct fan_object new_dir; /* for FAN_RENAME; `dir` is then the old directory */
};

#define FAN_EVENT_MAX 2048 /* ample for two handles and two names */

struct fan_buffer {
	union {
		struct fanotify_event_metadata meta;
		uint8_t room[FAN_EVENT_MAX];
	} current;
	uint8_t events[65536];
};

/* Returns the key of a handle, without its fsid. The key of a long handle is a hash. */
struct object_key fan_key_of(const struct file_handle *fh);
/* Creates a non-blocking group for fan_read(). Returns its descriptor, or -1 and sets errno. */
int fan_open(void);
/* Calls @take for each queued event. */
void fan_read(int fan, struct fan_buffer *b, void (*take)(const struct fan_event *e, void *arg),
	      void *arg);
/* The same, but it ends even while new events keep coming. A flood counts as an overflow. */
void fan_read_queued(int fan, struct fan_buffer *b,
		     void (*take)(const struct fan_event *e, void *arg), void *arg);

#endif
