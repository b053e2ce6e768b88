/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Supplies the pages that a restored job still lacks when it resumes (ckpt/memory/late_pages.h). If
 * the guest died before the last page, the job would read zeros, so a keeper (keeper.h) holds the
 * userfaultfds as well.
 */
#ifndef MOSIX_JOB_GUEST_MOVE_LATE_MEMORY_H
#define MOSIX_JOB_GUEST_MOVE_LATE_MEMORY_H

#include "ckpt/engine/engine.h"
#include "job/guest/job_copy.h"

struct late_memory;

struct late_memory *late_memory_new(const struct job_copy *copy);
/*
 * Starts to supply the pages that @engine has left out. Call it after the restore, before the job
 * runs. Returns 0, or kills the job and returns -errno.
 */
int late_memory_begin(struct late_memory *l, struct engine *engine);
/* Returns true while the job still lacks pages. */
bool late_memory_is_pending(const struct late_memory *l);
/* Stops supplying pages and ends their keeper. */
void late_memory_end(struct late_memory *l);

#endif
