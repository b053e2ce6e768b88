/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the source's worker see which pages a running job writes (ckpt/memory/written_pages.h). The
 * worker needs a userfaultfd of each process, and only the process itself can open one, so the
 * system call is injected while all its threads are stopped. The guest does this rather than the
 * worker: a tracer that dies can leave a thread in the injected call, and no process of the job
 * outlives the guest.
 */
#ifndef MOSIX_CKPT_ENGINE_WRITE_WATCH_H
#define MOSIX_CKPT_ENGINE_WRITE_WATCH_H

#include "ckpt/process/interrupted_calls.h"

struct engine;

/*
 * Gives the worker a userfaultfd of each large process, and with @shared one of each process with
 * much anonymous shared memory; call it before engine_copy(). For other processes, and wherever
 * this fails, the worker compares page hashes. Returns a negative errno only if the job could not
 * be put back as it was.
 */
int write_watch_begin(struct engine *en, const char *cgroup, struct call_waits *waits, bool shared);

/*
 * Answers ENGINE_PAUSE by freezing the job. The caller calls write_watch_resume() after
 * ENGINE_GO_ON or when the worker ends. First gives the worker a userfaultfd of process @unwatched,
 * unless that is 0. Returns the same as write_watch_begin(), and gives no answer on failure.
 */
int write_watch_pause(struct engine *en, const char *cgroup, struct call_waits *waits,
		      pid_t unwatched);
/* Thaws the job after write_watch_pause(). Returns 0 or a negative errno. */
int write_watch_resume(const char *cgroup, struct call_waits *waits);

#endif
