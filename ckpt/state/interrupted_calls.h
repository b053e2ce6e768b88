/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * System calls that were interrupted by a freeze or a dump. Linux resumes most of them by itself,
 * but some return EINTR although no signal came, as do all that criu has interrupted: programs do
 * not expect that. They are entered again, with what is left of their time-outs.
 *
 * How long a thread has waited already is known only before the freeze, from the scheduler.
 */
#ifndef MOSIX_CKPT_STATE_INTERRUPTED_CALLS_H
#define MOSIX_CKPT_STATE_INTERRUPTED_CALLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct call_wait {
	pid_t tid; /* in the job's pid namespace */
	uint64_t usec;
	pid_t outer_tid; /* as the node that measured sees it */
	uint64_t sleeps; /* how often the thread had gone to sleep by then */
};

struct call_waits {
	struct call_wait *list;
	size_t count, size;
	int64_t measured_ms;
	int64_t thawed_ms; /* when the threads went on after they were measured; 0 = not yet */
};

/* Would Linux enter this call again after a freeze, if it had kept its state? */
bool call_is_restartable(uint64_t nr);

/* Does a thread of process @pid wait in a system call for its descriptor @fd? */
bool call_waits_for(pid_t pid, int fd);

/* Freezes the cgroup, and notes in @w how long its threads have waited in calls with a time-out.
 * @w holds the last measurement, as a thread may still be in the same call. Returns what
 * cgroup_freeze() returns. */
int calls_freeze(const char *cgroup, struct call_waits *w, int timeout_ms);
void calls_done(struct call_waits *w);

/* Has the calls of a frozen cgroup that would return EINTR entered again when it is thawed. */
int calls_repair(const char *cgroup, struct call_waits *w);
/* Does that, and thaws the cgroup. */
int calls_thaw(const char *cgroup, struct call_waits *w);
/* Before the first thaw after a restore, whose images had them entered again: shortens time-outs.
 */
int calls_shorten(const char *cgroup, struct call_waits *w);

#endif
