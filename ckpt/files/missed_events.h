/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a job that comes home the inotify(7) events that it has missed since it was frozen at the
 * other node. The destination's worker takes them from the record that mosix-mfsd keeps while it
 * reports such changes to the other node (common/mfs/events.h).
 */
#ifndef MOSIX_CKPT_FILES_MISSED_EVENTS_H
#define MOSIX_CKPT_FILES_MISSED_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct missed_job {
	const char *cgroup;
	const char *const *paths; /* a directory on each of the home node's file systems */
	size_t path_count;
	int64_t frozen_at_ms; /* when the job was frozen, by clock_ms() */
};

/*
 * Queues the missed events. Call it after the restore, before the job runs. Returns 0, or a
 * negative errno, in which case the job must not run.
 */
int missed_events_deliver(const struct missed_job *job, struct err *e);

#endif
