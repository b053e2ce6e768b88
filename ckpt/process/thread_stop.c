/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stops and releases threads (see thread_stop.h). Uses PTRACE_SEIZE, which sends no signal, so the
 * process does not notice.
 */
#include "ckpt/process/thread_stop.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"

static int request(enum __ptrace_request kind, pid_t tid, long data)
{
	return ptrace(kind, tid, NULL, data) < 0 ? -errno : 0;
}

int thread_seize(pid_t tid, long options)
{
	return request(PTRACE_SEIZE, tid, options);
}

int thread_ask_to_stop(pid_t tid)
{
	return request(PTRACE_INTERRUPT, tid, 0);
}

int thread_set_options(pid_t tid, long options)
{
	return request(PTRACE_SETOPTIONS, tid, options);
}

int thread_resume(pid_t tid, int signal)
{
	return request(PTRACE_CONT, tid, signal);
}

int thread_resume_to_call(pid_t tid)
{
	return request(PTRACE_SYSCALL, tid, 0);
}

int thread_listen(pid_t tid)
{
	return request(PTRACE_LISTEN, tid, 0);
}

int thread_detach(pid_t tid, int signal)
{
	return request(PTRACE_DETACH, tid, signal);
}

/*
 * Must not wait for an exit: the kernel reports that of a main thread only after the caller has
 * reaped the other threads that it traces. A wait for stops alone fails as soon as it is a zombie.
 */
int thread_wait(pid_t tid)
{
	siginfo_t si;

	while (waitid(P_PID, (id_t)tid, &si, WSTOPPED | __WALL) < 0) {
		if (errno == EINTR)
			continue;
		waitpid(tid, NULL, WNOHANG | __WALL);
		return -ESRCH;
	}
	return si.si_status;
}

int thread_wait_within(pid_t tid, int seconds)
{
	const struct timespec limit = {.tv_sec = seconds};
	sigset_t child;

	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	for (;;) {
		int status;
		const pid_t found = waitpid(tid, &status, WNOHANG | __WALL);

		if (found < 0 || (found > 0 && !WIFSTOPPED(status)))
			return -ESRCH;
		if (found > 0)
			return status >> 8;
		if (sigtimedwait(&child, NULL, &limit) < 0 && errno == EAGAIN)
			return -ETIMEDOUT;
	}
}

int thread_interrupt(pid_t tid, int signal)
{
	int stop;

	for (int sig = signal;; sig = stop) {
		/* Any stop cancels a pending interrupt, so ask again before the thread continues.
		 */
		if (thread_ask_to_stop(tid) < 0 || (sig && thread_resume(tid, sig) < 0))
			return -errno;
		stop = thread_wait(tid);
		if (stop < 0)
			return stop;
		if (stop >> 8 == PTRACE_EVENT_STOP)
			return 0;
	}
}

bool thread_never_runs(pid_t tid)
{
	_cleanup_free_ char *status = NULL, *name = NULL;
	pid_t tracer;
	uid_t uid;

	if (proc_read(tid, "status", &status) < 0)
		return false;
	if (strstr(status, "\nState:\tZ"))
		return true;
	tracer = (pid_t)number_after(status, "\nTracerPid:", 10);
	return tracer > 0 && proc_uid(tracer, &uid) == 0 && !uid &&
	       proc_read(tracer, "comm", &name) == 0 && !strcmp(name, HOLD_TRACER_NAME "\n");
}

int thread_stop(struct thread_stop *t, pid_t tid)
{
	int r;

	*t = (struct thread_stop){tid};
	if (tasks_has_vfork_child(tid))
		return -EBUSY;
	r = thread_seize(tid, 0);
	if (r == -EPERM && thread_never_runs(tid))
		return -ESRCH;
	if (r < 0)
		return r;
	r = thread_interrupt(tid, 0);
	if (r < 0)
		thread_detach(tid, 0);
	return r;
}

int thread_release(const struct thread_stop *t)
{
	return thread_detach(t->tid, 0) < 0 && errno != ESRCH ? -errno : 0;
}

void thread_run_to_exec(pid_t pid)
{
	int status;

	if (thread_seize(pid, PTRACE_O_TRACEEXEC) < 0)
		return;
	while (waitpid(pid, &status, __WALL) == pid && WIFSTOPPED(status)) {
		const int event = status >> 16;

		if (event == PTRACE_EVENT_EXEC) {
			thread_detach(pid, 0);
			return;
		}
		/* Without an event, a signal has arrived for the child. */
		thread_resume(pid, event ? 0 : WSTOPSIG(status));
	}
}

int thread_stops_add(struct thread_stops *s, pid_t tid)
{
	int r;

	if (ARRAY_RESERVE(s->list, s->size, s->count + 1) < 0)
		return -ENOMEM;
	r = thread_stop(&s->list[s->count], tid);
	if (r < 0)
		return r == -ESRCH ? 0 : r;
	s->count++;
	return 0;
}

int thread_stops_release(struct thread_stops *s)
{
	int r = FAIL_POINT("ckpt/threads-held"), e;

	for (size_t i = 0; i < s->count; i++) {
		e = thread_release(&s->list[i]);
		r = r < 0 ? r : e;
	}
	free(s->list);
	*s = (struct thread_stops){0};
	return r;
}

static int hold_thread(void *threads, pid_t pid, pid_t tid)
{
	const int r = thread_stops_add(threads, tid);

	if (r == 0 && thread_set_options(tid, PTRACE_O_EXITKILL) < 0 && errno != ESRCH)
		return -errno;
	return r;
}

static int hold_unless_in_vfork(void *threads, pid_t pid, pid_t tid)
{
	_cleanup_free_ char *call = NULL;
	const int r = hold_thread(threads, pid, tid);
	uint64_t nr;

	if (r != -EBUSY || tasks_read_last_call(AT_FDCWD, proc_path(tid, ".").s, &call) < 0)
		return r;
	nr = number_after(call, "", 10);
	if (nr == SYS_clone)
		return number_after(call, " 0x", 16) & CLONE_VFORK ? 0 : r;
	return nr == SYS_vfork || nr == SYS_clone3 ? 0 : r;
}

static int call_while_held(const char *cgroup, int (*hold)(void *threads, pid_t pid, pid_t tid),
			   int freeze_ms, int (*fn)(void *arg), void *arg)
{
	struct thread_stops threads = {0};
	int r = tasks_each_thread(cgroup, hold, &threads), e;

	if (r == 0)
		r = cgroup_thaw(cgroup);
	if (r == 0)
		r = fn(arg);
	e = cgroup_freeze(cgroup, freeze_ms);
	/* Keep the threads stopped if the freeze failed, or they would run. */
	if (e < 0) {
		free(threads.list);
		return e;
	}
	e = thread_stops_release(&threads);
	return r < 0 ? r : e;
}

int thread_stops_call(const char *cgroup, int freeze_ms, int (*fn)(void *arg), void *arg)
{
	return call_while_held(cgroup, hold_thread, freeze_ms, fn, arg);
}

int thread_stops_call_beside_vfork(const char *cgroup, int freeze_ms, int (*fn)(void *arg),
				   void *arg)
{
	return call_while_held(cgroup, hold_unless_in_vfork, freeze_ms, fn, arg);
}
