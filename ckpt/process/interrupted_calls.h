/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restarts the system calls that a freeze or a dump has interrupted, with the rest of their
 * timeouts. The guest and the worker use this. Linux resumes most calls by itself, but some return
 * EINTR although no signal came, and so do all calls that criu has interrupted. Programs do not
 * expect that.
 *
 * Only the scheduler knows how long a thread has already waited, and only before the freeze.
 */
#ifndef MOSIX_CKPT_PROCESS_INTERRUPTED_CALLS_H
#define MOSIX_CKPT_PROCESS_INTERRUPTED_CALLS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct call_wait {
	pid_t tid;       /* in the job's pid namespace */
	uint64_t usec;   /* how long the thread has waited */
	pid_t outer_tid; /* as the measuring node sees it */
	uint64_t sleeps; /* how often the thread had gone to sleep by then */
};

struct call_waits {
	struct call_wait *list;
	size_t count, size;
	int64_t measured_ms; /* clock_ms() at the measurement */
	int64_t thawed_ms;   /* when the threads resumed after the measurement; 0 = not yet */
	/* Optional: ends the sleeps that a freeze does not interrupt, once that is requested. */
	void (*wake)(void *arg);
	void *arg;
};

/* True if system call @nr can be entered again after a freeze or a dump has made it fail. */
bool call_is_restartable(uint64_t nr);

/* True if a thread of process @pid is blocked in a socket call or poll() on its descriptor @fd. */
bool call_waits_for(pid_t pid, int fd);

/*
 * Freezes the cgroup, and records in @w how long its threads have waited in calls with a timeout.
 * On entry @w holds the previous measurement, as a thread may still be in the same call. Returns
 * the result of cgroup_freeze().
 */
int calls_freeze(const char *cgroup, struct call_waits *w, int timeout_ms);
/* The two halves of calls_freeze(), for a caller that waits for the freeze in between. */
int calls_begin_freeze(const char *cgroup, struct call_waits *w, int timeout_ms);
void calls_finish_freeze(struct call_waits *w);
/* Like calls_freeze(), but records nothing. */
int calls_wait_frozen(const char *cgroup, const struct call_waits *w, int timeout_ms);
void calls_done(struct call_waits *w);

/*
 * Makes the threads of a frozen cgroup restart the calls that would return EINTR after the thaw,
 * and go on with the writes that it has cut short (short_writes.h).
 */
int calls_repair(const char *cgroup, struct call_waits *w);
/* The same for one thread that the caller has stopped. Its timeout starts anew. */
void call_repair(pid_t tid);
/*
 * Lets those writes go on, which changes the job's memory, and renews sleeps (resumed_sleeps.h).
 * Returns -ERESTART if a dump would end one.
 */
int calls_prepare_dump(const char *cgroup);
/* Calls calls_repair(), then thaws the cgroup. */
int calls_thaw(const char *cgroup, struct call_waits *w);
/*
 * Shortens the timeouts of the calls that image_fix_core() has set up to restart, and lets signals
 * interrupt them. Call it after a restore or a dump, before the thaw.
 */
int calls_shorten(const char *cgroup, struct call_waits *w);

#endif
