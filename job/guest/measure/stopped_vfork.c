/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs stopped vfork() children up to their execve(); see stopped_vfork.h. Uses ptrace instead of
 * SIGCONT and SIGSTOP: the kernel keeps the stop in force meanwhile, so the job sees no signal, and
 * a real SIGCONT cannot be lost.
 */
#include "job/guest/measure/stopped_vfork.h"

#include <stdlib.h>
#include <sys/syscall.h>

#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/system/proc.h"

/* True if a thread sleeps in a call that creates a process, which only a vfork() does for long. */
static int waits_in_vfork(void *arg, pid_t pid, pid_t tid)
{
	_cleanup_free_ char *text = NULL;
	struct proc_stat st;
	long call;

	if (proc_stat(tid, &st) < 0 || st.state != 'D' || proc_read(tid, "syscall", &text) < 0)
		return false;
	call = strtol(text, NULL, 10); /* it may be -1, which common/number.h does not read */
	return call == SYS_vfork || call == SYS_clone || call == SYS_clone3;
}

/* Shared memory alone proves nothing: a child of clone(CLONE_VM) may never execute a program. */
static bool is_stopped_in_vfork(pid_t pid)
{
	struct proc_stat st;

	return proc_stat(pid, &st) == 0 && st.state == 'T' &&
	       tasks_is_memory_shared(pid, st.parent) &&
	       tasks_each_thread_of(st.parent, waits_in_vfork, NULL) > 0;
}

bool stopped_vfork_exists(const char *cgroup)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(cgroup, &pids);

	for (int i = 0; i < n; i++)
		if (is_stopped_in_vfork(pids[i]))
			return true;
	return false;
}

int stopped_vfork_finish(const char *cgroup)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(cgroup, &pids);

	for (int i = 0; i < n; i++)
		if (is_stopped_in_vfork(pids[i]))
			thread_run_to_exec(pids[i]);
	return n < 0 ? n : 0;
}
