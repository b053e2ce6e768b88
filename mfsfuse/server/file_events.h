/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells clients what happens to files and directories that programs on their nodes watch with
 * inotify(7). What a client has done itself it is not told: its kernel knows.
 */
#ifndef MOSIX_MFSFUSE_SERVER_FILE_EVENTS_H
#define MOSIX_MFSFUSE_SERVER_FILE_EVENTS_H

#include "mfsfuse/server/server.h"

/* The calling thread works for this session. */
void events_note_worker(struct session *s);
/* The session is over. */
void events_end(struct session *s);

#endif
