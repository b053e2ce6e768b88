/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The log of recent changes to those files of this node that programs on other nodes watch. A job
 * receives no inotify events while it moves, so a job that comes home gets the missed ones from
 * this log before it resumes (ckpt/files/missed_events.c).
 *
 * The file is a ring of records in shared memory. mosix-mfsd writes it, and only root may read it.
 */
#ifndef MOSIX_COMMON_MFS_EVENTS_H
#define MOSIX_COMMON_MFS_EVENTS_H

#include <stdatomic.h>
#include <stdint.h>

#define MFS_EVENTS_PATH "/run/mosix/mfs-events"
#define MFS_EVENTS_COUNT 2048u
#define MFS_EVENTS_HANDLE 24u
/* The delay in milliseconds between a change and its record, unless the node is busy. */
#define MFS_EVENTS_LATE_MS 15u
/*
 * A job that arrives at another node gets its missed events from mosix-mfs. This attribute of the
 * job's cgroup says since when.
 */
#define MFS_EVENTS_PAUSE "trusted.mosix.pause"

struct mfs_events_pause {
	int64_t begin_ms, end_ms; /* clock_ms() */
};

struct mfs_event_record {
	_Atomic uint64_t number; /* ascending; 0 while the record is being written */
	int64_t ms;              /* clock_ms() */
	uint64_t listener;       /* equal for all watches of one node's programs */
	/* The watched file, from statfs(2) and name_to_handle_at(2). Unused bytes are zero. */
	uint64_t fsid;
	int32_t handle_type;
	uint32_t handle_len;
	uint8_t handle[MFS_EVENTS_HANDLE];
	uint32_t mask; /* as in inotify(7); may combine several events */
	uint32_t move; /* cookie that pairs the two halves of a rename, or 0 */
	char name[256];
};

#endif
