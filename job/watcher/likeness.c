/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads in /proc what a process has changed about itself; see likeness.h. */
#include "job/watcher/likeness.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "ckpt/movable/home_ipc.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"

#define JOB_FILTERS 2 /* that mosix-init gives its program: one hides calls, one is the tether */

static bool has_same_line(const char *a, const char *b, const char *label)
{
	a = strstr(a, label);
	b = strstr(b, label);
	return a && b && strncmp(a, b, strcspn(a + 1, "\n") + 2) == 0;
}

/* Looks at the CPUs only if @minds_cpus. */
static const char *find_odd_status(pid_t pid, pid_t init, bool minds_cpus)
{
	_cleanup_free_ char *its = NULL, *of_init = NULL;

	if (proc_read(pid, "status", &its) < 0 || proc_read(init, "status", &of_init) < 0)
		return "";
	if (minds_cpus && !has_same_line(its, of_init, "\nCpus_allowed:"))
		return "is bound to certain CPUs; start it without that binding";
	if (!has_same_line(its, of_init, "\nCapBnd:") ||
	    number_after(its, "\nSeccomp_filters:", 10) >
		    number_after(of_init, "\nSeccomp_filters:", 10) + JOB_FILTERS)
		return "has its own seccomp filter or capabilities; start it without a sandbox";
	return NULL;
}

/* A deputy needs this much. */
static const char *find_tight_limit(pid_t pid)
{
	static const struct {
		__rlimit_resource_t resource;
		rlim_t least;
		const char *obstacle;
	} needs[] = {
		{RLIMIT_AS, 128 << 20, "may map less than 128 MiB; raise ulimit -v"},
		{RLIMIT_DATA, 64 << 20, "may allocate less than 64 MiB; raise ulimit -d"},
		{RLIMIT_STACK, 1 << 20, "has less than 1 MiB of stack; raise ulimit -s"},
		{RLIMIT_NOFILE, 512, "may open fewer than 512 files; raise ulimit -n"},
		{RLIMIT_FSIZE, RLIM_INFINITY, "has a limit on the size of files; lift ulimit -f"},
	};
	struct rlimit limits[RLIM_NLIMITS];

	if (proc_limits(pid, limits) < 0)
		return "";
	for (size_t i = 0; i < ARRAY_SIZE(needs); i++) {
		if (limits[needs[i].resource].rlim_cur < needs[i].least)
			return needs[i].obstacle;
	}
	return NULL;
}

/* If the job's first process left, nothing would be left to spread. */
static bool is_first_process(pid_t pid, pid_t init, const Mosix__JobSpec *spec)
{
	struct proc_stat st;
	pid_t inner;

	if (spec->pid)
		return proc_ns_pid(pid, &inner) < 0 || (uint32_t)inner == spec->pid;
	return proc_stat(pid, &st) < 0 || (st.parent == init && getpgid(pid) == pid);
}

bool likeness_has_same_rights(pid_t pid, pid_t init, uid_t uid)
{
	_cleanup_free_ char *status = NULL;
	char root[2], uids[64];

	snprintf(uids, sizeof(uids), "\nUid:\t%u\t%u\t%u\t%u\n", uid, uid, uid, uid);
	/* A job can create other namespaces only inside a new user namespace. */
	return tasks_namespace(pid, "user") == tasks_namespace(init, "user") &&
	       readlink(proc_path(pid, "root").s, root, sizeof(root)) == 1 &&
	       proc_read(pid, "status", &status) == 0 && strstr(status, uids);
}

bool likeness_has_sandbox(pid_t pid, pid_t init, uid_t uid)
{
	return !likeness_has_same_rights(pid, init, uid) || find_odd_status(pid, init, false);
}

static const char *find_oddity(pid_t pid, pid_t init, uid_t uid)
{
	const char *status;

	if (!likeness_has_same_rights(pid, init, uid))
		return "has its own user, root directory or namespaces; start it without a sandbox";
	if (home_ipc_may_undo(pid, uid))
		return "may hold a System V semaphore with SEM_UNDO; use flock() instead";
	if (scheduling_has_real_time(pid))
		return "has real-time priority, which holds only at home; start it without that";
	status = find_odd_status(pid, init, true);
	return status ? status : find_tight_limit(pid);
}

bool likeness_is_ordinary(pid_t pid, pid_t init, uid_t uid)
{
	return !find_oddity(pid, init, uid);
}

const char *likeness_obstacle(pid_t pid, pid_t init, const Mosix__JobSpec *spec)
{
	return is_first_process(pid, init, spec) ? "" : find_oddity(pid, init, spec->uid);
}
