/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads from /proc where in the kernel each thread sleeps; see named_pipes.h. */
#include "job/guest/tether/named_pipes.h"

#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/system/proc.h"

#define NAME_SHOWN 120 /* bytes */

static bool waits_for_partner(pid_t tid)
{
	_cleanup_free_ char *function = NULL;

	/* Which of the two it is depends on the kernel's compiler. */
	return proc_read(tid, "wchan", &function) == 0 &&
	       (!strcmp(function, "wait_for_partner") || !strcmp(function, "fifo_open"));
}

static void read_path(pid_t tid, char ret[NAME_SHOWN + 1])
{
	struct held_call call;

	memset(ret, 0, NAME_SHOWN + 1);
	if (held_call_of(tid, &call))
		(void)held_call_read(
			&call, call.args[call.number == SYS_openat || call.number == SYS_openat2],
			ret, NAME_SHOWN);
}

static int check_thread(void *arg, pid_t pid, pid_t tid)
{
	struct pipe_waiter *w = arg;
	char path[NAME_SHOWN + 1];
	pid_t inner = 0;

	if (!waits_for_partner(tid))
		return false;
	read_path(tid, path);
	if ((!w->shares_shm && path_is_within(path, "/dev/shm")) || proc_ns_pid(tid, &inner) < 0)
		return false;
	w->tid = tid;
	snprintf(w->text, sizeof(w->text), "process %d waits at the named pipe %s", (int)inner,
		 path);
	return true;
}

void named_pipes_find_waiter(const char *cgroup, struct pipe_waiter *w)
{
	if (w->tid && check_thread(w, 0, w->tid))
		return;
	w->tid = 0;
	(void)tasks_each_thread(cgroup, check_thread, w);
}
