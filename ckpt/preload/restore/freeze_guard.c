/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: ensures that the job runs no instruction before its
 * cgroup is frozen. Otherwise the processes would start running if criu, their tracer, were killed
 * late in the restore, or if the worker were killed and could not stop criu. Two copies would then
 * run. With this library the processes die with criu while it traces them, and criu can detach from
 * them only in a frozen cgroup.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/environment.h"
#include "ckpt/preload/user_paths.h"
#include "common/fail_point.h"

/*
 * True if @pid is in another pid namespace. criu also traces its own children to probe the kernel.
 */
static bool is_of_job(pid_t pid)
{
	struct stat own, other;
	char path[32];

	/* The libraries in criu stay small, and do not link proc_path(). */
	snprintf(path, sizeof(path), "/proc/%d/ns/pid", (int)pid);
	return stat("/proc/self/ns/pid", &own) < 0 || stat(path, &other) < 0 ||
	       own.st_ino != other.st_ino;
}

/*
 * True if the job's cgroup is set to freeze. That suffices: a traced process then goes straight
 * from its ptrace stop into the freezer.
 */
static bool is_frozen(void)
{
	const char *cgroup = getenv(GUARD_ENV);
	char path[512], c = '0';
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "%s/cgroup.freeze", cgroup ? cgroup : "");
	fd = open(path, O_RDONLY | O_CLOEXEC);
	n = read(fd, &c, 1);
	if (fd >= 0)
		close(fd);
	return n == 1 && c == '1';
}

static void pass_fail_point(const char *name)
{
	user_paths_suspend(true);
	FAIL_POINT(name);
	user_paths_suspend(false);
}

static void before_detach(pid_t pid)
{
	static bool frozen;

	if (frozen || !is_of_job(pid))
		return;
	pass_fail_point("ckpt/detach");
	if (!is_frozen())
		raise(SIGKILL);
	frozen = true;
}

/* Provides a fail point in the late part of a restore, in which criu sends the worker nothing. */
static void before_step(pid_t pid)
{
	static bool seen;

	if (seen || !is_of_job(pid))
		return;
	seen = true;
	pass_fail_point("ckpt/traced");
}

/* Returns the word that was read, as the C library's ptrace() does for the PEEK requests. */
static long ptrace_peek(enum __ptrace_request request, pid_t pid, void *addr)
{
	long value;

	if (syscall(SYS_ptrace, request, pid, addr, &value) < 0)
		return -1;
	errno = 0;
	return value;
}

long ptrace(enum __ptrace_request request, ...)
{
	uintptr_t data;
	void *addr;
	va_list ap;
	pid_t pid;

	va_start(ap, request);
	pid = va_arg(ap, pid_t);
	addr = va_arg(ap, void *);
	data = (uintptr_t)va_arg(ap, void *);
	va_end(ap);
	switch ((int)request) {
	case PTRACE_PEEKTEXT:
	case PTRACE_PEEKDATA:
	case PTRACE_PEEKUSER:
		return ptrace_peek(request, pid, addr);
	case PTRACE_SEIZE:
	case PTRACE_SETOPTIONS:
		data |= PTRACE_O_EXITKILL;
		briefed_report(BRIEFING_TRACES);
		break;
	case PTRACE_SYSCALL:
		before_step(pid);
		break;
	case PTRACE_DETACH:
		before_detach(pid);
		break;
	default:
		break;
	}
	return syscall(SYS_ptrace, request, pid, addr, data);
}
