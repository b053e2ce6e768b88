/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads CPU times from /proc, and turns them into offsets; see cpu_clocks.h. /proc counts user and
 * system time in whole ticks, so these are rounded up for getrusage().
 */
#include "ckpt/time/cpu_clocks.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>

#include "ckpt/process/tasks.h"
#include "ckpt/time/clock_shim.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define SECOND UINT64_C(1000000000)
#define TICK (SECOND / 100)
#define PROCESS_OFFSETS 6
#define THREAD_OFFSETS 3
/* The kernel's numbers for the results of clock_getcpuclockid() and pthread_getcpuclockid(). */
#define PROCESS_CLOCK(pid) ((int32_t)(~(uint32_t)(pid) << 3 | 2))
#define THREAD_CLOCK(tid) ((int32_t)(~(uint32_t)(tid) << 3 | 6))

/* ------------------------------------------------------------------ save */

static void set_times(Worker__CpuTimes *t, const struct proc_stat *st, uint64_t total)
{
	t->has_id = t->has_total = t->has_user = t->has_system = true;
	t->user = st->user_ticks;
	t->system = st->system_ticks;
	t->total = total ? total : (t->user + t->system + 2) * TICK;
}

static int save_thread(void *process, pid_t pid, pid_t tid)
{
	Worker__CpuTimes t = WORKER__CPU_TIMES__INIT;
	Worker__ProcessTimes *p = process;
	_cleanup_free_ char *text = NULL;
	struct proc_stat st;

	t.id = p->own->id;
	if (proc_thread_stat(tid, &st) < 0 || (tid != pid && proc_ns_pid(tid, &t.id) < 0))
		return 0;
	set_times(&t, &st, proc_read(tid, "schedstat", &text) < 0 ? 0 : strtoull(text, NULL, 10));
	return MSG_APPEND(p, threads, &t) ? 0 : -ENOMEM;
}

static int save_process(Worker__Extra *extra, pid_t pid)
{
	Worker__CpuTimes t = WORKER__CPU_TIMES__INIT;
	Worker__ProcessTimes p = WORKER__PROCESS_TIMES__INIT;
	struct timespec total;
	struct proc_stat st;

	if (proc_ns_pid(pid, &t.id) < 0 || t.id == 1 || proc_stat(pid, &st) < 0 ||
	    clock_gettime(PROCESS_CLOCK(pid), &total) < 0)
		return 0;
	set_times(&t, &st, (uint64_t)total.tv_sec * SECOND + (uint64_t)total.tv_nsec);
	p.own = &t;
	p.has_children_user = p.has_children_system = st.has_reaped;
	p.children_user = st.children_user_ticks;
	p.children_system = st.children_system_ticks;
	if (!MSG_APPEND(extra, cpu_times, &p))
		return -ENOMEM;
	return tasks_each_thread_of(pid, save_thread, extra->cpu_times[extra->n_cpu_times - 1]);
}

static int compare_ids(const void *a, const void *b)
{
	const Worker__ProcessTimes *const *x = a, *const *y = b;

	return ((*x)->own->id > (*y)->own->id) - ((*x)->own->id < (*y)->own->id);
}

int cpu_clocks_save(const char *cgroup, Worker__Extra *extra)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && i < count; i++)
		r = save_process(extra, pids[i]);
	if (extra->n_cpu_times)
		qsort(extra->cpu_times, extra->n_cpu_times, sizeof(void *), compare_ids);
	return r;
}

/* ------------------------------------------------------------------ restore */

static struct clock_offset clock_offset(clockid_t clock, const Worker__CpuTimes *t)
{
	return (struct clock_offset){
		.call = SYS_clock_gettime,
		.argument = clock,
		.thread = clock == CLOCK_THREAD_CPUTIME_ID ? t->id : 0,
		.words = {t->total / SECOND, t->total % SECOND},
	};
}

static struct clock_offset usage_offset(int who, pid_t owner, uint64_t user, uint64_t system)
{
	return (struct clock_offset){
		.call = SYS_getrusage,
		.argument = who,
		.thread = who == RUSAGE_THREAD ? owner : 0,
		.words = {user / SECOND, user % SECOND / 1000, system / SECOND,
			  system % SECOND / 1000},
	};
}

/* Either part may hold all of the time that the whole ticks leave over. */
static struct clock_offset own_usage_offset(int who, const Worker__CpuTimes *t)
{
	const uint64_t rest = MIN(t->total - (t->user + t->system) * TICK, TICK);

	return usage_offset(who, t->id, t->user * TICK + rest, t->system * TICK + rest);
}

static void list_offsets(const Worker__ProcessTimes *p, struct clock_offset *next)
{
	const uint64_t rest = p->has_children_user ? TICK : 0;

	*next++ = clock_offset(CLOCK_PROCESS_CPUTIME_ID, p->own);
	*next++ = clock_offset(PROCESS_CLOCK(0), p->own);
	*next++ = clock_offset(PROCESS_CLOCK(p->own->id), p->own);
	*next++ = own_usage_offset(RUSAGE_SELF, p->own);
	*next++ = usage_offset(RUSAGE_CHILDREN, p->own->id, p->children_user * TICK + rest,
			       p->children_system * TICK + rest);
	*next++ = (struct clock_offset){
		.call = SYS_times,
		.words = {p->own->user, p->own->system, p->children_user, p->children_system},
	};
	for (size_t i = 0; i < p->n_threads; i++) {
		const Worker__CpuTimes *t = p->threads[i];

		*next++ = clock_offset(CLOCK_THREAD_CPUTIME_ID, t);
		*next++ = clock_offset(THREAD_CLOCK(t->id), t);
		*next++ = own_usage_offset(RUSAGE_THREAD, t);
	}
}

static const Worker__ProcessTimes *find_times(const Worker__Extra *extra, pid_t inner)
{
	Worker__CpuTimes own = {.id = inner};
	const Worker__ProcessTimes wanted = {.own = &own}, *key = &wanted;
	Worker__ProcessTimes *const *found = NULL;

	if (extra->n_cpu_times)
		found = bsearch(&key, extra->cpu_times, extra->n_cpu_times, sizeof(void *),
				compare_ids);
	return found ? *found : NULL;
}

int cpu_clocks_restore(const Worker__Extra *extra, pid_t pid, pid_t inner, struct call_site site)
{
	const Worker__ProcessTimes *t = find_times(extra, inner);
	_cleanup_free_ struct clock_offset *list = NULL;
	size_t count;

	if (!t)
		return 0;
	count = PROCESS_OFFSETS + t->n_threads * THREAD_OFFSETS;
	list = calloc(count, sizeof(*list));
	if (!list)
		return ENOMEM;
	list_offsets(t, list);
	return clock_shim_add(pid, site, list, count);
}
