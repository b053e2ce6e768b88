/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records changes of watched files in the ring of common/mfs/events.h, so that a job that moves
 * home gets the inotify events that it missed. file_events.c supplies the events.
 */
#ifndef MOSIX_MFSFUSE_SERVER_INOTIFY_EVENT_RECORD_H
#define MOSIX_MFSFUSE_SERVER_INOTIFY_EVENT_RECORD_H

#include "mfsfuse/server/changes/object_key.h"
#include "mfsfuse/server/session/session.h"

/* Creates a new ring file. Nothing is recorded until this has succeeded. */
int event_record_start(const char *path);
/* Appends an event to the ring. @name may be NULL. */
void event_record_add(const struct session *listener, const struct object_key *key, uint64_t mask,
		      uint64_t move, const char *name);

#endif
