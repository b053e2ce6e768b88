/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds threads that dispatch their system calls, which only ptrace shows; see call_dispatch.h. */
#include "ckpt/state/call_dispatch.h"

#include <errno.h>
#include <signal.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"

/* Dispatched calls arrive as SIGSYS, so the threads of other processes need no stop. */
static bool handles_sigsys(pid_t pid)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(pid, "status", &status) == 0 &&
	       number_after(status, "\nSigCgt:", 16) >> (SIGSYS - 1) & 1;
}

static int dispatches(void *arg, pid_t pid, pid_t tid)
{
	struct thread_stop stop;
	bool found;
	int r;

	if (thread_stop(&stop, tid) < 0)
		return 0; /* the thread has ended, or criu cannot stop it either */
	found = thread_dispatches_calls(tid);
	r = thread_release(&stop);
	return r < 0 ? r : found;
}

int call_dispatch_check(const char *cgroup, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);
	int r = count < 0 ? count : 0;
	pid_t inner = 0;

	for (int i = 0; r == 0 && i < count; i++) {
		r = handles_sigsys(pids[i]) ? tasks_each_thread_of(pids[i], dispatches, NULL) : 0;
		if (r > 0)
			(void)proc_ns_pid(pids[i], &inner);
	}
	if (r > 0)
		return err_set(e, -ENOTSUP,
			       "process %d handles its own system calls (syscall user dispatch), "
			       "which criu cannot save",
			       (int)inner);
	return r < 0 ? err_sys(e, r, "cannot examine the job's threads") : 0;
}
