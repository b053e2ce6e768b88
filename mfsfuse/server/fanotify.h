/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the events of a fanotify(7) group that reports file handles and names. */
#ifndef MOSIX_MFSFUSE_SERVER_FANOTIFY_H
#define MOSIX_MFSFUSE_SERVER_FANOTIFY_H

#include <sys/fanotify.h>

#include "mfsfuse/server/delegation/delegations.h"

/* A directory or file. */
struct fan_object {
	bool known;
	struct object_key key;
	const char *name; /* in this directory; NULL, "." or "": the object itself */
};

struct fan_event {
	uint64_t mask; /* FAN_Q_OVERFLOW: events were lost, and there is nothing else in it */
	pid_t tid;     /* the thread that made the change */
	struct fan_object dir, self;
	struct fan_object new_dir; /* of FAN_RENAME; then dir is the old one */
};

#define FAN_EVENT_MAX 2048 /* two handles and two names are much less */

struct fan_buffer {
	union {
		struct fanotify_event_metadata meta;
		uint8_t room[FAN_EVENT_MAX];
	} one;
	uint8_t events[65536];
};

/* Calls @take for each event that is there. @fan must not block. */
void fan_read(int fan, struct fan_buffer *b, void (*take)(const struct fan_event *e, void *arg),
	      void *arg);

#endif
