/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The job's large shared memory: anonymous mappings, memfds, System V segments and files in its
 * /dev/shm. The first process that maps such a file for writing carries it. The pages travel as
 * pages of that process, and the destination writes them through its restored mapping.
 */
#ifndef MOSIX_CKPT_MEMORY_SHARED_MEMORY_H
#define MOSIX_CKPT_MEMORY_SHARED_MEMORY_H

#include "ckpt/memory/hidden_pages.h"
#include "ckpt/memory/private_memory.h"
#include "common/system/proc_maps.h"

struct shared_area {
	struct proc_mapping mapping; /* of the carrier; without its name */
	struct hidden_owner file;
};

/* A part of a file that was found to have no hole in this round. Starts as zeros. */
struct shared_extent {
	struct hidden_owner file;
	off_t start, end;
};

/* No two areas cover the same part of a file. */
struct shared_areas {
	struct shared_area *list;
	size_t count, size;
};

/* Replaces the contents of @areas. @shm_dev: of the job's /dev/shm, or 0. 0 or negative. */
int shared_areas_find(struct shared_areas *areas, const pid_t *pids, int count, dev_t shm_dev);
void shared_areas_done(struct shared_areas *areas);

/* Adds the carrier's addresses of the whole pages that the file has, whoever has touched them. An
 * area that is gone has none. 0 or -ENOMEM. */
int shared_area_pages(const struct shared_area *a, struct shared_extent *known, struct ranges *ret);

#endif
