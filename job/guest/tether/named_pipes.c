/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads from /proc where in the kernel each thread sleeps; see named_pipes.h. */
#include "job/guest/tether/named_pipes.h"

#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"

#define NAME_SHOWN 120 /* bytes */

static bool waits_for_partner(pid_t tid)
{
	_cleanup_free_ char *function = NULL;

	/* Which of the two it is depends on the kernel's compiler. */
	return proc_read(tid, "wchan", &function) == 0 &&
	       (!strcmp(function, "wait_for_partner") || !strcmp(function, "fifo_open"));
}

/* Parses "257 0xffffff9c 0x7ffd3a0 …", and reads the path that the call names. */
static void read_path(pid_t tid, char ret[NAME_SHOWN + 1])
{
	_cleanup_free_ char *text = NULL;
	uint64_t call = 0, address = 0;
	struct iovec theirs;
	const char *p;

	memset(ret, 0, NAME_SHOWN + 1);
	if (proc_read(tid, "syscall", &text) < 0)
		return;
	p = text;
	if (number_take(&p, 10, &call) && (call == SYS_openat || call == SYS_openat2))
		p = strchrnul(p + 1, ' ');
	address = number_after(p, " 0x", 16);
	theirs = (struct iovec){(void *)(uintptr_t)address, NAME_SHOWN};
	(void)process_vm_readv(tid, &(struct iovec){ret, NAME_SHOWN}, 1, &theirs, 1, 0);
}

static int check_thread(void *arg, pid_t pid, pid_t tid)
{
	struct pipe_waiter *w = arg;
	char path[NAME_SHOWN + 1];
	pid_t inner = 0;

	if (!waits_for_partner(tid))
		return false;
	read_path(tid, path);
	if (path_is_within(path, "/dev/shm") || proc_ns_pid(tid, &inner) < 0)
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
