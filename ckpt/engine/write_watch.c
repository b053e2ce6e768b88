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
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/system/cgroup.h"

/*
 * A job that has not frozen within this time is waiting for a disk or another node, and is left
 * alone.
 */
#define PAUSE_MS 100
#define PROCESSES_MAX 64u
#define THREADS_MAX 500u /* per process; stopping each takes about 50 us */

struct paused_process {
	pid_t pid;
	struct thread_stops threads;
};

struct watch {
	struct paused_process list[PROCESSES_MAX];
	size_t count;
};

/* ------------------------------------------------------------------ choosing processes */

/* Chooses the process @only, or all large processes if @only is 0. */
static int choose_processes(struct watch *w, const char *cgroup, pid_t only)
{
	_cleanup_free_ pid_t *list = NULL;
	int n = tasks_list(cgroup, &list);

	for (int i = 0; i < n && w->count < PROCESSES_MAX; i++) {
		if (only ? list[i] == only : memory_is_large(list[i]))
			w->list[w->count++].pid = list[i];
	}
	return n < 0 ? n : 0;
}

/* ------------------------------------------------------------------ opening userfaultfds */

static int hold_thread(void *arg, pid_t pid, pid_t tid)
{
	struct thread_stops *s = arg;

	return s->count < THREADS_MAX ? thread_stops_add(s, tid) : -E2BIG;
}

static void hold_process(struct paused_process *h)
{
	if (tasks_each_thread_of(h->pid, hold_thread, &h->threads) == 0)
		return;
	(void)thread_stops_release(&h->threads);
	h->pid = 0;
}

/* Makes the process open a userfaultfd, takes a copy and makes it close its own. */
static int inject_userfaultfd(pid_t pid)
{
	const long flags = O_CLOEXEC | O_NONBLOCK | UFFD_USER_MODE_ONLY;
	struct injection in;
	int fd;

	if (inject_begin(&in, pid, pid, PTRACE_O_EXITKILL) < 0)
		return -ENOTSUP;
	fd = inject_take_fd(&in, pid, inject_call(&in, SYS_userfaultfd, flags, 0, 0, 0));
	(void)inject_end(&in);
	return fd;
}

static void pass_userfaultfd(struct engine *en, const struct paused_process *h)
{
	_cleanup_fd_ int fd = h->pid ? inject_userfaultfd(h->pid) : -1;

	if (fd >= 0)
		(void)engine_watch(en, h->pid, fd);
}

static void watch_processes(struct engine *en, const char *cgroup, struct call_waits *waits,
			    pid_t only)
{
	struct watch w = {0};

	if (choose_processes(&w, cgroup, only) < 0 || !w.count)
		return;
	if (calls_freeze(cgroup, waits, PAUSE_MS) < 0) {
		(void)calls_thaw(cgroup, waits);
		return;
	}
	(void)calls_repair(cgroup, waits);
	for (size_t i = 0; i < w.count; i++)
		hold_process(&w.list[i]);
	(void)cgroup_thaw(cgroup);
	waits->thawed_ms = clock_ms();
	for (size_t i = 0; i < w.count; i++) {
		pass_userfaultfd(en, &w.list[i]);
		(void)thread_stops_release(&w.list[i].threads);
	}
}

void write_watch_begin(struct engine *en, const char *cgroup, struct call_waits *waits)
{
	watch_processes(en, cgroup, waits, 0);
}

/* ------------------------------------------------------------------ pauses */

void write_watch_pause(struct engine *en, const char *cgroup, struct call_waits *waits,
		       pid_t unwatched)
{
	if (unwatched)
		watch_processes(en, cgroup, waits, unwatched);
	engine_paused(en, calls_freeze(cgroup, waits, PAUSE_MS) == 0);
}

int write_watch_resume(const char *cgroup, struct call_waits *waits)
{
	return calls_thaw(cgroup, waits);
}
