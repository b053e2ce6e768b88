/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the job of a thread that has changed a name and has ended before its event is read. A
 * second queue reports such changes by process, and the process outlives the thread. The
 * caller serialises these calls with those of authors.h.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_SHORT_THREADS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_SHORT_THREADS_H

#include "mfsfuse/server/changes/queue.h"

/* Reads @queue, and returns the job that has caused @e, or AUTHORS_UNKNOWN. */
uint32_t short_threads_find(struct change_queue *queue, const struct change_event *e);
/* Call this whenever all events of the first queue have been read. */
void short_threads_expire(struct change_queue *queue);

#endif
