/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists those settings, and reads and makes them in other processes; see own_settings.h. */
#include "ckpt/process/own_settings.h"

#include <asm/prctl.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include "ckpt/process/cpu_features.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/system/proc.h"

/* The number of the tile registers in XCR0. Tests without AMX let other registers stand in. */
#define TILE_DATA TEST_NUMBER("ckpt/amx-registers", 18)
#define I386_PRCTL 172
#define SPECULATION_OFF (PR_SPEC_DISABLE | PR_SPEC_FORCE_DISABLE | PR_SPEC_DISABLE_NOEXEC)

/* Add rows only at the end. */
static const struct kind {
	const char *name;
	int get, set; /* options of prctl(); 0 for the ignored SIGTRAP, which inject.h handles */
	int subject;  /* the argument before the value in @set, or -1 */
	uint32_t mask, usual;
	bool is_of_thread;
} kinds[] = {
	{"PR_SET_MDWE", PR_GET_MDWE, PR_SET_MDWE, -1, ~0u, 0, false},
	{"PR_SET_MEMORY_MERGE", PR_GET_MEMORY_MERGE, PR_SET_MEMORY_MERGE, -1, ~0u, 0, false},
	{"PR_SPEC_STORE_BYPASS", PR_GET_SPECULATION_CTRL, PR_SET_SPECULATION_CTRL,
	 PR_SPEC_STORE_BYPASS, SPECULATION_OFF, 0, true},
	{"PR_SPEC_INDIRECT_BRANCH", PR_GET_SPECULATION_CTRL, PR_SET_SPECULATION_CTRL,
	 PR_SPEC_INDIRECT_BRANCH, SPECULATION_OFF, 0, true},
	{"PR_SET_TSC", PR_GET_TSC, PR_SET_TSC, -1, ~0u, PR_TSC_ENABLE, true},
	{"PR_MCE_KILL", PR_MCE_KILL_GET, PR_MCE_KILL, PR_MCE_KILL_SET, ~0u, PR_MCE_KILL_DEFAULT,
	 true},
	{"SIG_IGN for SIGTRAP", 0, 0, -1, ~0u, 0, false},
};

struct search {
	struct own_settings *found;
	const char *cgroup;
	pid_t init;
	struct call_site site; /* this and the next of the current process */
	uint64_t room;         /* for a call's result */
};

void own_settings_done(struct own_settings *s)
{
	free(s->amx_holders);
	free(s->list);
	free(s->reports.list);
	*s = (struct own_settings){0};
}

const char *own_setting_name(const struct own_setting *s)
{
	return s->kind < ARRAY_SIZE(kinds) ? kinds[s->kind].name : "a setting of a newer MOSIX";
}

static bool is_ignored_trap(const struct own_setting *s)
{
	return s->kind < ARRAY_SIZE(kinds) && !kinds[s->kind].set;
}

/* ------------------------------------------------------------------ reading */

static long call_prctl(struct injection *in, int option, long first, long second)
{
	return inject_call(in, in->site.is_32bit ? I386_PRCTL : SYS_prctl, option, first, second,
			   0);
}

/* A thread's own stack pointer may lead nowhere. Returns 0 if the process has ended. */
static uint64_t find_room(pid_t pid)
{
	struct proc_stat st;

	return proc_stat(pid, &st) < 0 ? 0 : st.stack;
}

/* Makes a call that writes up to 8 bytes to its second argument. */
static int call_for_value(struct injection *in, uint64_t room, long nr, int option, uint64_t *ret)
{
	int r, swapped;

	*ret = 0;
	if (inject_swap(in->tid, room, ret, sizeof(*ret)) < 0) {
		room = inject_find_room(in, in->tid, sizeof(*ret));
		if (!room || inject_swap(in->tid, room, ret, sizeof(*ret)) < 0)
			return -EFAULT;
	}
	r = (int)inject_call(in, nr, option, (long)room, 0, 0);
	swapped = inject_swap(in->tid, room, ret, sizeof(*ret));
	return r < 0 ? r : swapped;
}

static int read_amx_permission(struct injection *in, uint64_t room)
{
	uint64_t permitted;
	const int r = call_for_value(in, room, SYS_arch_prctl, ARCH_GET_XCOMP_PERM, &permitted);

	return r < 0 ? r : (int)(permitted >> TILE_DATA & 1);
}

/* Returns the value, or a negative errno. A setting that this kernel lacks counts as usual. */
static long read_setting(struct injection *in, uint64_t room, const struct kind *k)
{
	const bool is_speculation = k->get == PR_GET_SPECULATION_CTRL;
	uint64_t written;
	long r;

	if (!k->get)
		return in->site.ignores_trap;
	if (k->get == PR_GET_TSC) {
		r = call_for_value(in, room, in->site.is_32bit ? I386_PRCTL : SYS_prctl, k->get,
				   &written);
		r = r < 0 ? r : (long)written;
	} else {
		r = call_prctl(in, k->get, is_speculation ? k->subject : 0, 0);
	}
	/* Without that bit the node has made the choice, not the thread. */
	if (r == -EINVAL || r == -ENODEV || r == -EPERM ||
	    (r >= 0 && is_speculation && !(r & (long)PR_SPEC_PRCTL)))
		return k->usual;
	return r < 0 ? r : r & k->mask;
}

static int read_settings(const struct search *search, struct injection *in, pid_t pid, pid_t tid)
{
	struct own_settings *s = search->found;
	struct own_setting one;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < ARRAY_SIZE(kinds); i++) {
		const struct kind *k = &kinds[i];
		const long value = k->is_of_thread || pid == tid ? read_setting(in, search->room, k)
								 : k->usual;

		if (value == k->usual)
			continue;
		one = (struct own_setting){.kind = i, .value = (uint32_t)value};
		r = value < 0 ? (int)value : proc_ns_pid(tid, &one.tid);
		if (r == 0)
			r = ARRAY_APPEND(s->list, s->capacity, s->count, one);
	}
	if (r < 0 || pid != tid || in->site.is_32bit || !(cpu_xcr0() >> TILE_DATA & 1))
		return r;
	r = read_amx_permission(in, search->room);
	if (r <= 0)
		return r;
	r = proc_ns_pid(pid, &one.tid);
	return r < 0 ? r : ARRAY_APPEND(s->amx_holders, ARRAY_NO_CAPACITY, s->amx_count, one.tid);
}

static int ask_thread(void *arg, pid_t pid, pid_t tid)
{
	const struct search *s = arg;
	struct injection in;
	int r = inject_begin_at(&in, s->site, tid, PTRACE_O_EXITKILL), ended;

	/* A thread that dispatches its calls cannot be saved, and the worker says so. */
	if (r == -ENOTSUP || r == -ESRCH)
		return 0;
	if (r < 0)
		return r;
	r = read_settings(s, &in, pid, tid);
	ended = inject_end(&in);
	return r < 0 ? r : ended;
}

static int ask_processes(void *arg)
{
	struct search *s = arg;
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(s->cgroup, &pids);
	int r = count < 0 ? count : child_reports_find(&s->found->reports, s->cgroup);

	for (int i = 0; r == 0 && i < count; i++) {
		if (pids[i] == s->init)
			continue;
		s->site = inject_find_site(pids[i]);
		s->room = find_room(pids[i]);
		r = tasks_each_thread_of(pids[i], ask_thread, s);
	}
	return r;
}

int own_settings_find(struct own_settings *s, const char *cgroup, pid_t init, int freeze_ms)
{
	return thread_stops_call(cgroup, freeze_ms, ask_processes,
				 &(struct search){.found = s, .cgroup = cgroup, .init = init});
}

/* ------------------------------------------------------------------ restoring */

int own_setting_restore(const struct own_setting *s, pid_t pid, pid_t tid)
{
	const struct kind *k = s->kind < ARRAY_SIZE(kinds) ? &kinds[s->kind] : NULL;
	struct injection in;
	int r = k ? inject_begin_at(&in, inject_find_site(pid), tid, PTRACE_O_EXITKILL) : -ENOTSUP;
	int ended;

	if (r < 0)
		return r;
	if (is_ignored_trap(s))
		in.site.ignores_trap = true;
	else
		r = (int)(k->subject < 0 ? call_prctl(&in, k->set, s->value, 0)
					 : call_prctl(&in, k->set, k->subject, s->value));
	/* This CPU needs no such protection, or its node decides for all threads. */
	if (k->set == PR_SET_SPECULATION_CTRL && (r == -ENXIO || r == -EPERM))
		r = 0;
	ended = inject_end(&in);
	return r < 0 ? r : ended;
}

static int put_back_in_thread(void *settings, pid_t pid, pid_t tid)
{
	const struct own_settings *s = settings;
	pid_t inner;
	int r = 0;

	if (pid != tid || proc_ns_pid(pid, &inner) < 0)
		return 0;
	for (size_t i = 0; r == 0 && i < s->count; i++)
		if (s->list[i].tid == inner)
			r = own_setting_restore(&s->list[i], pid, tid);
	return r == -ESRCH ? 0 : r;
}

static int put_back_in_job(void *arg)
{
	const struct search *s = arg;

	return tasks_each_thread(s->cgroup, put_back_in_thread, s->found);
}

int own_settings_put_back(struct own_settings *s, const char *cgroup, int freeze_ms)
{
	size_t kept = 0;
	int r = 0;

	for (size_t i = 0; i < s->count; i++)
		if (is_ignored_trap(&s->list[i]))
			s->list[kept++] = s->list[i];
	s->count = kept;
	if (kept)
		r = thread_stops_call(cgroup, freeze_ms, put_back_in_job,
				      &(struct search){.found = s, .cgroup = cgroup});
	own_settings_done(s);
	return r;
}

int own_settings_request_amx(pid_t pid)
{
	struct injection in;
	int r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), ended;

	if (r < 0)
		return r;
	r = read_amx_permission(&in, find_room(pid));
	if (r == 0)
		r = (int)inject_call(&in, SYS_arch_prctl, ARCH_REQ_XCOMP_PERM, TILE_DATA, 0, 0);
	ended = inject_end(&in);
	return r < 0 ? r : ended;
}
