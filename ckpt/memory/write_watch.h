/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the worker at the source see which pages a running job writes (ckpt/memory/written_pages.h).
 * The kernel tells whoever has a userfaultfd of the process, and only the process itself can open
 * one: it is made to, in a moment in which none of its threads runs. That is the guest's part, as
 * nothing of the job outlives the guest.
 */
#ifndef MOSIX_CKPT_MEMORY_WRITE_WATCH_H
#define MOSIX_CKPT_MEMORY_WRITE_WATCH_H

#include "ckpt/state/interrupted_calls.h"

struct engine;

/* True if tracking the writes of this process is faster than comparing its pages. */
bool watch_is_large(pid_t pid);

/* Before engine_copy(): gives the worker a userfaultfd of each large process. Of the others, and
 * wherever this does not work, the worker compares contents. */
void watch_begin(struct engine *en, const char *cgroup, struct call_waits *waits);

/* Answers ENGINE_PAUSE: the job stands still until watch_go_on(), which follows ENGINE_GO_ON or the
 * worker's end. First gives the worker a userfaultfd of process @unwatched, unless that is 0. */
void watch_pause(struct engine *en, const char *cgroup, struct call_waits *waits, pid_t unwatched);
/* 0 or negative. */
int watch_go_on(const char *cgroup, struct call_waits *waits);

#endif
