/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job that comes home watches files with inotify(7): tells it what has changed there since it was
 * frozen at the other node. mosix-mfsd has recorded that (common/mfs_events.h), as it tells the
 * other node of such changes.
 */
#ifndef MOSIX_CKPT_STATE_MISSED_EVENTS_H
#define MOSIX_CKPT_STATE_MISSED_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct missed_job {
	const char *cgroup;
	const char *const *paths; /* a directory on each of the home's file systems */
	size_t path_count;
	int64_t since; /* of clock_ms() */
};

/* After the restore, before the job runs. 0 or negative: then it must not run. */
int missed_events_tell(const struct missed_job *job, struct err *e);

#endif
