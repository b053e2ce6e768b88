/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the job for which a thread has changed a file. Jobs go by jobid_seq() here, and 0 is none.
 * The caller serialises all calls but authors_open_queue() and authors_is_part_of().
 *
 * A living thread has its job's cgroup. But mkdir(1) is gone before anybody reads its event. So a
 * further queue reports who executes or writes a file through the job's own mounts.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_AUTHORS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_AUTHORS_H

#include <stdint.h>
#include <sys/types.h>

#include "mfsfuse/server/changes/queue.h"

#define AUTHORS_UNKNOWN UINT32_MAX /* the thread is gone, and has not shown that it is a job's */

void authors_init(void);
uint32_t authors_find(pid_t tid);
/* True if the job has run at home while it was followed. */
bool authors_has_queue(uint32_t job);
/* True for a living process of @job, and for guests and their helpers. */
bool authors_is_part_of(pid_t pid, uint32_t job);
/* Call this whenever all events have been read: thread IDs get reused. */
void authors_expire(void);

/* Says for which job one of our own threads works from now on. */
void authors_set_thread(pid_t tid, uint32_t job);
/* True if that thread works for a job. Its closes may be anybody's. */
bool authors_is_working_for_job(pid_t tid);
/* Like authors_set_thread(), for another process, and for a few seconds. */
void authors_add_speaker(pid_t pid, uint32_t job);

/* Notes the processes that are older than their queue. */
void authors_add_members(pid_t init, uint32_t job);
/* Returns a queue for the mounts of the container of @init, or NULL. */
struct change_queue *authors_open_queue(pid_t init);
/* Takes @queue or NULL in place of the job's former one. Returns a queue to free, or NULL. */
struct change_queue *authors_swap_queue(uint32_t job, struct change_queue *queue);

#endif
