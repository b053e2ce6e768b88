/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads smaps and asks each thread; see lost_restrictions.h.
 *
 * Linux does not show a Landlock domain, but it limits the number of a domain's layers. So the
 * thread starts a probe: another thread, which inherits the domain, adds layers until Linux
 * refuses, and exits. The probe runs none of the job's code.
 */
#include "ckpt/state/lost_restrictions.h"

#include <asm/prctl.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/safe_text.h"
#include "common/system/proc.h"

#define I386_EXIT 1
#define I386_CLONE 120
#define I386_ARCH_PRCTL 384
#define LANDLOCK_CREATE_RULESET 444 /* these two are the same on i386 */
#define LANDLOCK_RESTRICT_SELF 446
#define LANDLOCK_ASK_VERSION 1
#define LAYERS_MAX 16
#define FORMER_LAYERS_MAX 64 /* before Linux 5.18 */
#define ERESTARTNOINTR 513   /* a signal has come during clone() */
#define CLONE_TRIES 10
#define PROBE_FLAGS                                                                         \
	(CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM | \
	 CLONE_PTRACE)

struct search {
	const char *cgroup;
	pid_t init;
	bool has_landlock; /* this kernel */
	pid_t pid;         /* this and the next two: of the current process */
	struct call_site site;
	const char *found;
};

/* ------------------------------------------------------------------ mappings */

/* Linux itself may seal the vDSO, and gives a key to memory that is only executable. */
static int check_mappings(struct search *s)
{
	FILE *smaps = fopen(proc_path(s->pid, "smaps").s, "re");
	_cleanup_free_ char *line = NULL;
	bool is_of_kernel = false, is_only_code = false;
	size_t size = 0;

	if (!smaps)
		return errno == ENOENT || errno == ESRCH ? 0 : -errno;
	while (!s->found && getline(&line, &size, smaps) > 0) {
		if (line[strspn(line, "0123456789abcdef")] == '-') {
			is_of_kernel = !strchr(line, '/') &&
				       (strstr(line, " [v") || strstr(line, " [uprobes]"));
			is_only_code = !strncmp(line + strcspn(line, " "), " --x", strlen(" --x"));
		} else if (!strncmp(line, "VmFlags:", strlen("VmFlags:"))) {
			s->found = !is_of_kernel && strstr(line, " sl ") ? "mseal()" : NULL;
		} else if (!is_only_code && number_after(line, "ProtectionKey:", 10)) {
			s->found = "protection keys";
		}
	}
	fclose(smaps);
	return 0;
}

/* ------------------------------------------------------------------ Landlock */

/*
 * Returns the ID of the newest thread, which Linux lists last, or a negative errno. Reading the
 * whole list for each probe would take seconds in a process with thousands of threads.
 */
static pid_t find_newest_thread(pid_t pid)
{
	_cleanup_dir_ DIR *d = opendir(proc_path(pid, "task").s);
	const struct dirent *e;
	pid_t tid = -ESRCH;

	if (!d)
		return -errno;
	seekdir(d, tasks_count_threads(pid) + 1); /* "." and ".." come first */
	while ((e = readdir(d)))
		tid = (pid_t)number_parse(e->d_name, 1, INT_MAX);
	return tid;
}

/* Returns the number of layers that the @probe can add, or a negative errno. */
static int count_free_layers(struct injection *probe, pid_t pid)
{
	uint64_t rules = 1; /* struct landlock_ruleset_attr, with LANDLOCK_ACCESS_FS_EXECUTE */
	const uint64_t room = inject_find_room(probe, pid, sizeof(rules));
	int count = 0;
	long fd, r;

	if (inject_swap(pid, room, &rules, sizeof(rules)) < 0)
		return -EFAULT;
	fd = inject_call(probe, LANDLOCK_CREATE_RULESET, (long)room, sizeof(rules), 0, 0);
	r = inject_swap(pid, room, &rules, sizeof(rules));
	if (fd < 0)
		return (int)fd;
	while (r == 0 && count <= FORMER_LAYERS_MAX) {
		r = inject_call(probe, LANDLOCK_RESTRICT_SELF, fd, 0, 0, 0);
		count += r == 0;
	}
	(void)inject_call(probe, probe->site.is_32bit ? I386_CLOSE : SYS_close, fd, 0, 0, 0);
	return r == 0 || r == -E2BIG ? count : (int)r;
}

static int check_landlock(struct search *s, struct injection *in)
{
	const bool is_32bit = s->site.is_32bit;
	long inner = -ERESTARTNOINTR;
	struct injection probe;
	pid_t tid;
	int r;

	for (int i = 0; inner == -ERESTARTNOINTR && i < CLONE_TRIES; i++)
		inner = inject_call(in, is_32bit ? I386_CLONE : SYS_clone, PROBE_FLAGS, 0, 0, 0);
	if (inner < 0)
		return (int)inner;
	tid = find_newest_thread(s->pid);
	r = tid < 0 ? tid : thread_wait(tid);
	if (r >= 0)
		r = inject_begin_at(&probe, s->site, tid, PTRACE_O_EXITKILL);
	if (r < 0)
		return r;
	r = count_free_layers(&probe, s->pid);
	(void)inject_call(&probe, is_32bit ? I386_EXIT : SYS_exit, 0, 0, 0, 0);
	if (probe.held_trap.si_signo)
		in->held_trap = probe.held_trap;
	if (r >= 0 && r != LAYERS_MAX && r < FORMER_LAYERS_MAX)
		s->found = "Landlock";
	return r < 0 ? r : 0;
}

/* ------------------------------------------------------------------ threads */

/* Returns 0 also if the kernel or the CPU has no core scheduling. */
static uint64_t read_core_cookie(pid_t tid)
{
	uint64_t cookie = 0;

	(void)prctl(PR_SCHED_CORE, PR_SCHED_CORE_GET, tid, 0, &cookie);
	return cookie;
}

/* Returns 1 if it has found a restriction. */
static int check_thread(void *arg, pid_t pid, pid_t tid)
{
	struct search *s = arg;
	struct injection in;
	int r = inject_begin_at(&in, s->site, tid, PTRACE_O_EXITKILL), ended;

	/* A thread that dispatches its calls cannot be saved, and the worker says so. */
	if (r == -ENOTSUP || r == -ESRCH)
		return 0;
	if (r < 0)
		return r;
	if (read_core_cookie(tid) != read_core_cookie(s->init))
		s->found = "core scheduling";
	else if (inject_call(&in, s->site.is_32bit ? I386_ARCH_PRCTL : SYS_arch_prctl,
			     ARCH_GET_CPUID, 0, 0, 0) == 0)
		s->found = "CPUID faulting";
	else if (s->has_landlock)
		r = check_landlock(s, &in);
	ended = inject_end(&in);
	if (r == 0)
		r = ended;
	return r < 0 ? r : s->found != NULL;
}

static int check_processes(void *arg)
{
	struct search *s = arg;
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(s->cgroup, &pids);
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && !s->found && i < count; i++) {
		if (pids[i] == s->init)
			continue;
		s->pid = pids[i];
		s->site = inject_find_site(s->pid);
		r = check_mappings(s);
		if (r == 0 && !s->found)
			r = tasks_each_thread_of(s->pid, check_thread, s);
	}
	return r < 0 ? r : 0;
}

int lost_restrictions_check(const char *cgroup, pid_t init, int freeze_ms, struct err *e)
{
	struct search s = {.cgroup = cgroup,
			   .init = init,
			   .has_landlock = syscall(LANDLOCK_CREATE_RULESET, NULL, 0,
						   LANDLOCK_ASK_VERSION) > 0};
	const int r = thread_stops_call(cgroup, freeze_ms, check_processes, &s);
	_cleanup_free_ char *name = NULL;

	if (r == -EAGAIN)
		return err_set(
			e, r,
			"the job is at its limit of processes, so it cannot start the thread "
			"that looks for Landlock; raise that limit, or run it without -h");
	if (r < 0)
		return err_sys(e, r, "cannot look for Landlock and other restrictions in the job");
	if (!s.found)
		return 0;
	if (proc_read(s.pid, "comm", &name) == 0)
		name[strcspn(name, "\n")] = '\0';
	(void)proc_ns_pid(s.pid, &s.pid);
	return err_set(
		e, -ENOTSUP,
		"process %d (%s) has restricted itself with %s, which a restore would lift; try "
		"again when it has ended",
		(int)s.pid, name ? text_make_safe(name) : "?", s.found);
}
