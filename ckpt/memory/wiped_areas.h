/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the mark of memory that fork() wipes (MADV_WIPEONFORK, MAP_DROPPABLE). glibc's getrandom()
 * and other generators keep their state there. Without the mark, a process and its later children
 * would draw the same random numbers.
 */
#ifndef MOSIX_CKPT_MEMORY_WIPED_AREAS_H
#define MOSIX_CKPT_MEMORY_WIPED_AREAS_H

#include <sys/types.h>

#include "ckpt/worker.pb-c.h"

/* Records the areas of the frozen job in @cgroup. Returns 0 or a negative errno. */
int wiped_areas_save(const char *cgroup, Worker__Extra *extra);
/*
 * Marks the areas of process @pid, which is @inner in the job. The caller must be in
 * thread_stops_call(). Returns 0 or a negative errno: -ENOTSUP for a 32-bit process with such
 * areas.
 */
int wiped_areas_restore(const Worker__Extra *extra, pid_t pid, pid_t inner);

#endif
