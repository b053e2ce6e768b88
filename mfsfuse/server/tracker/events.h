/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives an event to a write log, and adds what only a look at the file can tell: where a directory
 * is, and whether the job has changed a file through a mapping.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_EVENTS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_EVENTS_H

#include "mfsfuse/server/tracker/local_files.h"
#include "mfsfuse/server/tracker/write_log.h"

/* Serves one batch of events. It would keep the disks from being unmounted if it stayed. */
struct event_looks {
	struct tracker_queues queues;
	struct local_files *files; /* made at the first look; the caller frees it */
	bool has_missed; /* a look for the present event, which leaves a gap in the write log */
};

/* Needs root's capabilities, and keeps the thread's identity. */
enum log_news events_note(struct event_looks *looks, struct write_log *log,
			  const struct change_event *e, enum author author);

#endif
