/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel shows a namespace's last pid only to its members; see pid_cursor.h. */
#include "ckpt/process/pid_cursor.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "common/system/proc.h"

#define LAST_PID "/proc/sys/kernel/ns_last_pid"

/* Sets the last pid that was allocated. Must run in the job's pid namespace. */
static int write_last_pid(uint32_t value)
{
	char text[16];

	snprintf(text, sizeof(text), "%u", value);
	return file_write_at(AT_FDCWD, LAST_PID, text);
}

/* Gives the caller's own pid back, unless the job has taken a later one. */
static void give_back(uint32_t pid)
{
	uint64_t last = 0;

	if (file_read_number(AT_FDCWD, LAST_PID, 10, &last) == 0 && last == pid)
		(void)write_last_pid(pid - 1);
}

struct visit {
	uint32_t value;
	bool gives_back;
	int answer_fd;
};

static int visit_namespace(void *arg)
{
	const struct visit *v = arg;
	const uint32_t pid = (uint32_t)getpid();

	if (v->gives_back)
		give_back(pid);
	return (v->value && write_last_pid(v->value) < 0) ||
	       fd_write_full(v->answer_fd, &pid, sizeof(pid)) < 0;
}

/* A running job of root could kill the child at any point, so that one shares no memory. */
static pid_t start_visit(struct visit v)
{
	pid_t child;

	if (!v.gives_back)
		return child_vfork(visit_namespace, &v);
	child = child_fork(&(struct child_setup){0}, NULL);
	if (child == 0)
		_exit(visit_namespace(&v));
	return child;
}

static int probe(pid_t init, uint32_t value, bool gives_back, uint32_t *ret_pid)
{
	_cleanup_fd_ int own = open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC);
	_cleanup_fd_ int target = open(proc_path(init, "ns/pid").s, O_RDONLY | O_CLOEXEC);
	/* An inspector has done so for good, while it was root. */
	const bool has_entered =
		tasks_namespace(getpid(), "pid_for_children") == tasks_namespace(init, "pid");
	int p[2], status;
	pid_t child;

	if (own < 0 || target < 0 || pipe2(p, O_CLOEXEC) < 0)
		return -errno;
	_cleanup_fd_ int rd = p[0], wr = p[1];
	if (!has_entered && setns(target, CLONE_NEWPID) < 0)
		return -errno;
	child = start_visit((struct visit){value, gives_back, wr});
	if (!has_entered && setns(own, CLONE_NEWPID) < 0)
		return -errno;
	if (child < 0)
		return child;
	FAIL_POINT("ckpt/pid-probe");
	status = child_wait(child);
	if (status)
		return status < 0 ? status : -EIO;
	return fd_read_full(rd, ret_pid, sizeof(*ret_pid));
}

int pid_cursor_probe(pid_t init, uint32_t value, uint32_t *ret_pid)
{
	return probe(init, value, false, ret_pid);
}

int pid_cursor_peek(pid_t init, uint32_t *ret_pid)
{
	return probe(init, 0, true, ret_pid);
}
