/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds a job's large shared memory for a live move: anonymous mappings, memfds, System V
 * segments and files in its /dev/shm. The first process that maps such a file for writing is its
 * carrier. Unless ckpt/worker/copy_shared.h takes the file, its pages travel as pages of that
 * process, and the destination writes them through its restored mapping.
 */
#ifndef MOSIX_CKPT_MEMORY_SHARED_MEMORY_H
#define MOSIX_CKPT_MEMORY_SHARED_MEMORY_H

#include "ckpt/memory/private_memory.h"
#include "ckpt/preload/hidden_file.h"
#include "common/system/proc_maps.h"

/* A restore turns anonymous memory into a memfd of the same name, and closes the descriptor. */
#define SHARED_RESTORED_NAME "/memfd:/dev/zero (deleted)"

struct shared_area {
	struct proc_mapping mapping; /* the carrier's mapping; its name is NULL */
	struct hidden_owner file;
	bool is_anonymous;
	bool has_code; /* some process maps the file as executable */
	bool is_taken; /* the file travels without its carrier */
};

/* Caches a part of a file that had no hole in this round. Initialise it to zero. */
struct shared_extent {
	struct hidden_owner file;
	off_t start, end;
};

/* No two areas cover the same part of a file. */
struct shared_areas {
	struct shared_area *list;
	size_t count, size;
};

/*
 * Replaces @areas with the shared areas of the processes @pids. @shm_dev is the device of the job's
 * /dev/shm, or 0. Returns 0 or a negative errno.
 */
int shared_areas_find(struct shared_areas *areas, const pid_t *pids, int count, dev_t shm_dev);
void shared_areas_done(struct shared_areas *areas);

/* True if the processes use enough shared memory for shared_watch.h. Never waits for them. */
bool shared_memory_is_large(const pid_t *pids, int count);
/* True if the area is large enough for it, and of the right kind. */
bool shared_area_is_watchable(const struct shared_area *a);

/* These open the area's file, with O_PATH or for reading. The result is negative if it is gone. */
int shared_area_find(const struct shared_area *a);
int shared_area_open(const struct shared_area *a);

/*
 * Adds to @ret the carrier's addresses of all whole pages that the file holds, no matter which
 * process touched them. Adds nothing if the mapping is gone. Returns 0 or -ENOMEM.
 */
int shared_area_pages(const struct shared_area *a, struct shared_extent *known, struct ranges *ret);
/* Makes the carriers map all these pages, as far as possible. */
void shared_areas_touch(const struct shared_areas *areas);

#endif
