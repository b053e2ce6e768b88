/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the memory of child processes locked (mlock(2)). If a parent has the same mapping, criu
 * lets the child inherit that one, and fork() drops the lock.
 */
#ifndef MOSIX_CKPT_MEMORY_LOCKED_AREAS_H
#define MOSIX_CKPT_MEMORY_LOCKED_AREAS_H

#include <stdint.h>
#include <sys/types.h>

struct locked_area {
	uint32_t inner; /* the process, in the job's pid namespace */
	uint64_t start, end;
};

struct locked_areas {
	struct locked_area *list;
	size_t count, size;
};

void locked_areas_done(struct locked_areas *areas);
/* Finds the areas in criu's images. Returns 0 or a negative errno. */
int locked_areas_find(int images, struct locked_areas *ret);
/*
 * Locks the areas of process @pid, which is @inner in the job. The caller must be in
 * thread_stops_call(). Returns 0, 1 if an area cannot be locked, or a negative errno.
 */
int locked_areas_restore(const struct locked_areas *areas, pid_t pid, pid_t inner);

#endif
