/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Obtains a userfaultfd from each large process of a job; see write_watch.h. It freezes the job,
 * stops the threads of those processes by ptrace, thaws the rest and injects the system call. Also
 * pauses the job while the worker scans for written pages.
 */
#include "ckpt/engine/write_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <linux/userfaultfd.h>

#include "ckpt/engine/engine.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/shared_memory.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/cgroup.h"

/*
 * A job that has not frozen within this time is waiting for a disk or another node, and is left
 * alone.
 */
#define PAUSE_MS ((int)TEST_NUMBER("ckpt/pause-ms", 100))
#define PROCESSES_MAX 64u
#define SHARERS_MAX 32   /* each may open two userfaultfds, and a channel queues 64 */
#define THREADS_MAX 500u /* per process; stopping each takes about 50 us */

struct paused_process {
	pid_t pid;
	bool for_private, for_shared; /* the userfaultfds that it must open */
	struct thread_stops threads;
};

struct watch {
	struct paused_process list[PROCESSES_MAX];
	size_t count;
	bool shares; /* the shared memory is to be watched, and @list has the whole job */
};

/* ------------------------------------------------------------------ choosing processes */

/* Chooses the process @only. If that is 0, chooses all that are large or may share much memory. */
static int choose_processes(struct watch *w, const char *cgroup, pid_t only)
{
	_cleanup_free_ pid_t *list = NULL;
	int n = tasks_list(cgroup, &list);

	w->count = 0;
	w->shares = w->shares && n <= SHARERS_MAX && shared_memory_is_large(list, n);
	for (int i = 0; i < n && w->count < PROCESSES_MAX; i++) {
		const bool is_large = only ? list[i] == only : memory_is_large(list[i]);

		if (is_large || w->shares)
			w->list[w->count++] =
				(struct paused_process){.pid = list[i], .for_private = is_large};
	}
	return n < 0 ? n : 0;
}

/* Ask only about a frozen process: a running one can keep the reader of its mappings waiting. */
static bool has_watchable_area(pid_t pid)
{
	_cleanup_(shared_areas_done) struct shared_areas areas = {0};

	if (shared_areas_find(&areas, &pid, 1, 0) < 0)
		return false;
	for (size_t i = 0; i < areas.count; i++)
		if (shared_area_is_watchable(&areas.list[i]))
			return true;
	return false;
}

/* ------------------------------------------------------------------ opening userfaultfds */

static int hold_thread(void *arg, pid_t pid, pid_t tid)
{
	struct thread_stops *s = arg;

	return s->count < THREADS_MAX ? thread_stops_add(s, tid) : -E2BIG;
}

/*
 * The worker makes a userfaultfd for shared memory report forks, which only root may do. So the
 * whole job must stand still while it has that descriptor, or another process could keep a copy.
 */
static void hold_processes(struct watch *w)
{
	bool has_area = false;

	for (size_t i = 0; w->shares && i < w->count; i++) {
		w->list[i].for_shared = has_watchable_area(w->list[i].pid);
		has_area |= w->list[i].for_shared;
	}
	w->shares = has_area;
	for (size_t i = 0; i < w->count; i++) {
		struct paused_process *h = &w->list[i];

		if ((!h->for_private && !w->shares) ||
		    tasks_each_thread_of(h->pid, hold_thread, &h->threads) == 0)
			continue;
		(void)thread_stops_release(&h->threads);
		h->for_private = w->shares = false;
	}
}

/*
 * Makes the process open a userfaultfd, gives the worker a copy and makes it close its own. Fails
 * only if the process has been left changed.
 */
static int pass_userfaultfd(struct engine *en, pid_t pid, bool shared)
{
	const long flags = O_CLOEXEC | O_NONBLOCK | UFFD_USER_MODE_ONLY;
	_cleanup_fd_ int fd = -1;
	struct injection in;
	int r;

	if (inject_begin(&in, pid, pid, PTRACE_O_EXITKILL) < 0)
		return 0;
	fd = inject_take_fd(&in, pid, inject_call(&in, SYS_userfaultfd, flags, 0, 0, 0));
	r = inject_end(&in);
	if (r == 0 && fd >= 0)
		(void)engine_watch(en, pid, fd, shared);
	return r == -ESRCH ? 0 : r;
}

static void keep_first(int *first, int r)
{
	if (*first == 0)
		*first = r;
}

static int watch_processes(struct engine *en, const char *cgroup, struct call_waits *waits,
			   pid_t only, bool shared)
{
	struct watch w = {.shares = shared};
	int r;

	if (choose_processes(&w, cgroup, only) < 0 || !w.count)
		return 0;
	/* The job may have forked since the first choice. */
	if (calls_freeze(cgroup, waits, PAUSE_MS) < 0 ||
	    (w.shares && choose_processes(&w, cgroup, only) < 0))
		return calls_thaw(cgroup, waits);
	r = calls_repair(cgroup, waits);
	hold_processes(&w);
	keep_first(&r, cgroup_thaw(cgroup));
	waits->thawed_ms = clock_ms();
	/* A call that is injected into a frozen process would never end. */
	for (size_t i = 0; r == 0 && w.shares && i < w.count; i++)
		if (w.list[i].for_shared)
			r = pass_userfaultfd(en, w.list[i].pid, true);
	for (size_t i = 0; i < w.count; i++) {
		if (r == 0 && w.list[i].for_private)
			r = pass_userfaultfd(en, w.list[i].pid, false);
		keep_first(&r, thread_stops_release(&w.list[i].threads));
	}
	return r;
}

int write_watch_begin(struct engine *en, const char *cgroup, struct call_waits *waits, bool shared)
{
	return watch_processes(en, cgroup, waits, 0, shared);
}

/* ------------------------------------------------------------------ pauses */

int write_watch_pause(struct engine *en, const char *cgroup, struct call_waits *waits,
		      pid_t unwatched)
{
	const int r = unwatched ? watch_processes(en, cgroup, waits, unwatched, false) : 0;

	if (r == 0)
		engine_paused(en, calls_freeze(cgroup, waits, PAUSE_MS) == 0);
	return r;
}

int write_watch_resume(const char *cgroup, struct call_waits *waits)
{
	return calls_thaw(cgroup, waits);
}
