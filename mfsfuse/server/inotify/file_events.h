/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes mosix-mfsd report changes of files and directories that programs on a client's node watch
 * with inotify(7). A client gets no events for its own changes, because its kernel reports those.
 */
#ifndef MOSIX_MFSFUSE_SERVER_INOTIFY_FILE_EVENTS_H
#define MOSIX_MFSFUSE_SERVER_INOTIFY_FILE_EVENTS_H

#include "mfsfuse/server/session/request.h"

/* Records that the calling thread serves @s, so that its changes count as that client's own. */
void events_note_worker(struct session *s);
/* Stops the event thread of a session that has ended, and frees its watches. */
void events_end(struct session *s);

int op_events(struct request *rq, struct reply *rp);

#endif
