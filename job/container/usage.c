/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads a copy's resource usage from its cgroup and from /proc, and waits until the processes of a
 * restored copy seem to run again. See usage.h.
 */
#include "job/container/usage.h"

#include <errno.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/types.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/cpu_demand.h"
#include "common/system/kernel_file.h"
#include "common/system/proc.h"
#include "job/container/memory_use.h"
#include "policy/balance/weight.h"

#define PIDS_MAX 4096
#define RESUME_PIDS_MAX 64         /* most processes that usage_wait_resumed() waits for */
#define RESUME_POLLS_MAX 100       /* most polls, 0.2 ms apart */
#define RESUME_CPU_NS 20000        /* CPU time after which a process is assumed to have resumed */
#define REPEATED_LEAST (32u << 20) /* a smaller error is not worth a walk of page tables */
#define REPEATED_SHARE 100         /* those walks take at most this fraction of a CPU */

/*
 * Returns the bytes of disk I/O of a process and of the children that it has waited for. Pipes do
 * not count, nor do reads from the page cache, which would be cached on another node too.
 */
static uint64_t disk_io_bytes(pid_t pid)
{
	char text[512];

	if (!kernel_file_read(proc_path(pid, ".").s, "io", text, sizeof(text)))
		return 0;
	return kernel_file_number(text, "read_bytes:") + kernel_file_number(text, "write_bytes:");
}

/* Rereads an open file and parses the number after @key. */
static bool read_field(int fd, const char *key, uint64_t *ret)
{
	char text[1024];
	const char *p;
	ssize_t n = fd < 0 ? -1 : pread(fd, text, sizeof(text) - 1, 0);

	if (n < 0)
		return false;
	text[n] = '\0';
	p = strstr(text, key);
	return p && sscanf(p + strlen(key), "%" SCNu64, ret) == 1;
}

int usage_open(struct usage *u, const char *cgroup)
{
	*u = (struct usage){.cgroup = cgroup, .pressure_fd = -1};
	task_times_open(&u->source, "");
	u->cpu_stat_fd = cgroup_open_file(cgroup, "cpu.stat");
	u->demand = cpu_demand_new(&u->source, NULL, NULL);
	if (u->cpu_stat_fd < 0 || !u->demand) {
		int r = u->cpu_stat_fd < 0 ? u->cpu_stat_fd : -ENOMEM;

		usage_close(u);
		return r;
	}
	/* Not every kernel has this file. */
	u->pressure_fd = cgroup_open_file(cgroup, "cpu.pressure");
	return 0;
}

void usage_close(struct usage *u)
{
	u->demand = cpu_demand_free(u->demand);
	u->cpu_stat_fd = fd_close(u->cpu_stat_fd);
	u->pressure_fd = fd_close(u->pressure_fd);
	task_times_close(&u->source);
}

/*
 * Adds the growth of @sum to the total. The sum can shrink, because a process that exits without
 * being waited for takes its count along.
 */
static void count_io(struct usage *u, uint64_t sum)
{
	if (u->sampled_ns && sum > u->last_io_sum)
		u->file_bytes += sum - u->last_io_sum;
	u->last_io_sum = sum;
}

static uint32_t cpu_permille(uint64_t from, uint64_t to, int64_t ns)
{
	uint64_t n = to > from && ns > 0 ? (to - from) * 1000000 / (uint64_t)ns : 0;

	return n > UINT32_MAX ? UINT32_MAX : (uint32_t)n;
}

static uint64_t sample_memory(struct usage *u, const pid_t *pids, int count)
{
	const struct memory_use m = memory_use_read(u->cgroup, pids, count, true);
	const uint64_t others = m.bytes - m.least_bytes;

	if (!m.is_sum || others < REPEATED_LEAST)
		return m.bytes;
	if (clock_nsec() >= u->repeated_due_ns) {
		const int64_t begun = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);

		u->repeated_bytes = memory_use_read_repeated(pids, count);
		u->repeated_processes = count;
		u->repeated_due_ns =
			clock_nsec() +
			REPEATED_SHARE * (clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - begun);
	}
	return m.bytes -
	       MIN(others, u->repeated_bytes * (uint64_t)MIN(count, u->repeated_processes) /
				   (uint64_t)u->repeated_processes);
}

static int read_nice(pid_t tid)
{
	if ((sched_getscheduler(tid) & ~SCHED_RESET_ON_FORK) == SCHED_IDLE)
		return NICE_IDLE;
	return getpriority(PRIO_PROCESS, (id_t)tid);
}

static int note_nice(void *numbers, pid_t pid, pid_t tid)
{
	struct usage_numbers *n = numbers;
	const int nice = read_nice(tid);
	struct proc_stat st;

	if ((!n->has_nice || nice < n->nice) && proc_thread_stat(tid, &st) == 0 &&
	    st.state == 'R') {
		n->has_nice = true;
		n->nice = nice;
	}
	return n->has_nice && n->nice <= 0;
}

/* Looks at single threads only if the main thread of some process is niced. */
static void sample_nice(struct usage_numbers *n, const pid_t *pids, int count)
{
	bool is_any_niced = false;

	for (int i = 0; i < count && !is_any_niced; i++)
		is_any_niced = read_nice(pids[i]) > 0;
	n->has_nice = !is_any_niced;
	for (int i = 0; i < count && is_any_niced; i++)
		if (tasks_each_thread_of(pids[i], note_nice, n) > 0)
			break;
}

int usage_sample(struct usage *u, struct usage_numbers *ret)
{
	struct usage_numbers n = {0};
	uint64_t waited = 0, system = 0, io = 0;
	int64_t now = clock_nsec();
	pid_t pids[PIDS_MAX];
	int count;

	if (!read_field(u->cpu_stat_fd, "usage_usec ", &n.cpu_usec))
		return -ENOENT;
	(void)read_field(u->cpu_stat_fd, "system_usec ", &system);
	(void)read_field(u->pressure_fd, "total=", &waited);
	count = cgroup_pids(u->cgroup, pids, PIDS_MAX);
	if (count < 0)
		return count;
	n.processes = (uint32_t)count;
	n.rss = sample_memory(u, pids, MIN(count, PIDS_MAX));
	cpu_demand_begin(u->demand, now);
	for (int i = 0; i < count && i < PIDS_MAX; i++) {
		io += disk_io_bytes(pids[i]);
		cpu_demand_add_process(u->demand, pids[i]);
	}
	if (u->sampled_ns) {
		n.used = cpu_permille(u->cpu_usec, n.cpu_usec, now - u->sampled_ns);
		n.in_kernel = cpu_permille(u->system_usec, system, now - u->sampled_ns);
	}
	n.demand = cpu_demand_end(u->demand, n.used,
				  cpu_permille(u->pressure_usec, waited, now - u->sampled_ns));
	sample_nice(&n, pids, MIN(count, PIDS_MAX));
	count_io(u, io);
	n.file_bytes = u->file_bytes;
	u->sampled_ns = now;
	u->cpu_usec = n.cpu_usec;
	u->system_usec = system;
	u->pressure_usec = waited;
	*ret = n;
	return 0;
}

/*
 * Returns the CPU time of a process's main thread in nanoseconds, as of the last tick or context
 * switch.
 */
static uint64_t run_time_ns(pid_t pid)
{
	_cleanup_free_ char *text = NULL;

	return proc_read(pid, "schedstat", &text) < 0 ? 0 : number_after(text, "", 10);
}

static bool has_resumed(pid_t pid, uint64_t before)
{
	struct proc_stat st;

	return proc_stat(pid, &st) < 0 || st.state != 'R' ||
	       run_time_ns(pid) >= before + RESUME_CPU_NS;
}

void usage_wait_resumed(const char *cgroup)
{
	const struct timespec tick = {.tv_nsec = 200000};
	uint64_t before[RESUME_PIDS_MAX];
	pid_t pids[RESUME_PIDS_MAX];
	int n = cgroup_pids(cgroup, pids, RESUME_PIDS_MAX), first = 0;

	n = n < RESUME_PIDS_MAX ? n : RESUME_PIDS_MAX;
	for (int i = 0; i < n; i++)
		before[i] = run_time_ns(pids[i]);
	for (int t = 0; t < RESUME_POLLS_MAX; t++) {
		while (first < n && has_resumed(pids[first], before[first]))
			first++;
		if (first >= n)
			return;
		nanosleep(&tick, NULL);
	}
}
