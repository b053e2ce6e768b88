/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the node's CPU use, runnable tasks, memory and pressure from /proc and cgroups (machine.h).
 */
#include "daemon/sample/machine.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/number.h"
#include "common/system/cpu_demand.h"
#include "policy/memory/swapping.h"

/* Inode number of the initial pid namespace, a kernel constant. */
#define FIRST_PID_NS 0xEFFFFFFCu
#define CPU_SETS 8192
#define MEMINFO_MAX 4096
/* A larger /proc/schedstat is too expensive to read every second. */
#define SCHEDSTAT_MAX (64u << 10)
#define BUSY_JOBS 50           /* 1/1000 CPU */
#define IDLE 10                /* 1/1000 CPU; below this, skip the scan of /proc */
#define HELPERS_IDLE 50        /* the same for those of MOSIX, whose short waits are no load */
#define SCANNED_PER_SAMPLE 400 /* processes, on average */
#define RARELY 8               /* samples between reads of values that hardly change */

static const char *const pressure_names[PRESSURES] = {"cpu", "memory", "io"};

/* ------------------------------------------------------------------ open */

bool sample_node_is_whole(void)
{
	struct stat st;

	return stat("/proc/self/ns/pid", &st) == 0 && st.st_ino == FIRST_PID_NS;
}

uint32_t sample_node_affinity(void)
{
	cpu_set_t *set = CPU_ALLOC(CPU_SETS);
	size_t size = CPU_ALLOC_SIZE(CPU_SETS);
	int n = 0;

	if (set && sched_getaffinity(0, size, set) == 0)
		n = CPU_COUNT_S(size, set);
	CPU_FREE(set);
	return 1000 * (uint32_t)(n > 0 ? n : 1);
}

int sample_node_open(struct sample_node *n, const struct sample_node_config *c)
{
	char path[LIMITS_PATH_MAX];
	int r;

	*n = (struct sample_node){.config = *c, .loadavg = -1, .source.fd = -1};
	r = cgroup_limits_find(&n->limits, c->root);
	if (r < 0)
		return r;
	if (c->whole_machine) {
		snprintf(path, sizeof(path), "%s/proc/loadavg", c->root);
		n->loadavg = open(path, O_RDONLY | O_CLOEXEC);
		return n->loadavg < 0 ? -errno : 0;
	}
	task_times_open(&n->source, c->root);
	n->demand = cpu_demand_new(&n->source, c->is_job_process, c->arg);
	snprintf(path, sizeof(path), "%s/proc", c->root);
	n->proc = opendir(path);
	r = !n->proc ? -errno : !n->demand ? -ENOMEM : 0;
	if (r < 0)
		sample_node_close(n);
	return r;
}

void sample_node_close(struct sample_node *n)
{
	n->demand = cpu_demand_free(n->demand);
	task_times_close(&n->source);
	if (n->proc)
		closedir(n->proc);
	n->proc = NULL;
	n->loadavg = fd_close(n->loadavg);
}

/* ------------------------------------------------------------------ small readers */

/* Returns the microseconds between @from and @to as a share of @ns nanoseconds, in 1/1000. */
static uint32_t time_share(uint64_t from, uint64_t to, int64_t ns)
{
	uint64_t n = to > from && ns > 0 ? (to - from) * 1000000 / (uint64_t)ns : 0;

	return n > UINT32_MAX ? UINT32_MAX : (uint32_t)n;
}

static uint64_t cpu_usec(const char *dir)
{
	char text[1024];
	uint64_t n;

	return dir && kernel_file_read(dir, "cpu.stat", text, sizeof(text)) &&
			       kernel_file_value(text, "usage_usec", &n)
		       ? n
		       : 0;
}

/* Reads from a pressure file the total microseconds in which some task was stalled. */
static bool read_stall_usec(const char *dir, const char *name, uint64_t *ret)
{
	char text[256];
	const char *p;

	if (!kernel_file_read(dir, name, text, sizeof(text)) || strncmp(text, "some ", 5) != 0)
		return false;
	p = strstr(text, "total=");
	return p && sscanf(p, "total=%" SCNu64, ret) == 1;
}

static uint64_t node_stall_usec(const struct sample_node *n, unsigned int which)
{
	const char *top = cgroup_limits_top(&n->limits);
	char name[32], dir[LIMITS_PATH_MAX];
	uint64_t usec = 0;

	snprintf(name, sizeof(name), "%s.pressure", pressure_names[which]);
	if (!n->config.whole_machine && top && read_stall_usec(top, name, &usec))
		return usec;
	snprintf(dir, sizeof(dir), "%s/proc/pressure", n->config.root);
	return read_stall_usec(dir, pressure_names[which], &usec) ? usec : 0;
}

/* ------------------------------------------------------------------ memory */

static uint64_t meminfo(const char *text, const char *key)
{
	return number_after(text, key, 10) << 10;
}

static bool read_meminfo(const struct sample_node *n, char text[MEMINFO_MAX])
{
	char dir[LIMITS_PATH_MAX];

	snprintf(dir, sizeof(dir), "%s/proc", n->config.root);
	return kernel_file_read(dir, "meminfo", text, MEMINFO_MAX);
}

/* zram keeps its pages in memory, so its free space is not there. */
static uint64_t read_usable_swap(const struct sample_node *n, uint64_t total, uint64_t free)
{
	char dir[LIMITS_PATH_MAX], text[MEMINFO_MAX];
	uint64_t size, used;

	snprintf(dir, sizeof(dir), "%s/proc", n->config.root);
	if (!kernel_file_read(dir, "swaps", text, sizeof(text)))
		*text = '\0';
	for (const char *p = text; (p = strstr(p, "\n/dev/zram")); p++) {
		if (sscanf(p, "%*s %*s %" SCNu64 " %" SCNu64, &size, &used) != 2)
			continue;
		total -= MIN(total, size << 10);
		free -= MIN(free, (size - MIN(size, used)) << 10);
	}
	return (uint64_t)swapping_usable_mib(mib(total), mib(free)) << 20;
}

void sample_node_headroom(const struct sample_node *n, struct sample_headroom *ret)
{
	uint64_t total, free, swap_total, swap_free, usable;
	char text[MEMINFO_MAX];

	if (!read_meminfo(n, text))
		return;
	total = meminfo(text, "MemTotal:");
	free = meminfo(text, "MemAvailable:");
	cgroup_limits_headroom(&n->limits, &total, &free);
	*ret = (struct sample_headroom){.total_mib = mib(total), .free_mib = mib(free)};
	swap_total = meminfo(text, "SwapTotal:");
	swap_free = MIN(meminfo(text, "SwapFree:"), swap_total);
	if (!swap_total)
		return;
	usable = read_usable_swap(n, swap_total, swap_free);
	cgroup_limits_swap(&n->limits, &swap_total, &swap_free);
	ret->swap_mib = mib(MIN(usable, swap_free));
	ret->has_swap = swap_total > 0;
	ret->swap_percent = swap_total ? (uint32_t)(100 - swap_free * 100 / swap_total) : 0;
}

void sample_node_memory(struct sample_node *n, struct sample_reading *ret)
{
	uint64_t total, free;
	char text[MEMINFO_MAX];

	if (!read_meminfo(n, text))
		return;
	total = meminfo(text, "MemTotal:");
	free = meminfo(text, "MemAvailable:");
	cgroup_limits_memory(&n->limits, &total, &free);
	if (n->count % RARELY == 0) {
		n->swap_total = meminfo(text, "SwapTotal:");
		n->swap_free = meminfo(text, "SwapFree:");
		cgroup_limits_swap(&n->limits, &n->swap_total, &n->swap_free);
	}
	ret->mem_total = mib(total);
	ret->mem_free = mib(free);
	ret->details.swap_total = mib(n->swap_total);
	ret->details.swap_free = mib(n->swap_free);
}

/* ------------------------------------------------------------------ runnable: whole machine */

bool sample_node_needs_polling(const struct sample_node *n)
{
	return n->config.whole_machine && !n->wait_ns;
}

/* Leaves out the calling thread, which is always running. */
void sample_node_poll_runnable(struct sample_node *n)
{
	unsigned int running;
	char text[128];
	ssize_t len = n->loadavg < 0 ? -1 : pread(n->loadavg, text, sizeof(text) - 1, 0);

	if (len < 0)
		return;
	text[len] = '\0';
	if (sscanf(text, "%*s %*s %*s %u/", &running) != 1)
		return;
	n->poll_sum += running > 0 ? running - 1 : 0;
	n->poll_count++;
}

/*
 * Returns the total time that tasks have waited in the run queues of all CPUs, or 0 if unknown.
 * Needs CONFIG_SCHEDSTATS.
 */
static uint64_t waited_ns(const struct sample_node *n)
{
	static char text[SCHEDSTAT_MAX];
	char dir[LIMITS_PATH_MAX];
	uint64_t sum = 0, ns;

	snprintf(dir, sizeof(dir), "%s/proc", n->config.root);
	if (!kernel_file_read(dir, "schedstat", text, sizeof(text)) ||
	    strlen(text) == sizeof(text) - 1)
		return 0;
	for (const char *p = text; p; p = strchr(p, '\n') ? strchr(p, '\n') + 1 : NULL)
		if (strncmp(p, "cpu", 3) == 0 &&
		    sscanf(p, "%*s %*u %*u %*u %*u %*u %*u %*u %" SCNu64, &ns) == 1)
			sum += ns;
	return sum;
}

static uint32_t runnable_whole(struct sample_node *n, uint32_t busy, int64_t ns)
{
	uint64_t waited = waited_ns(n), before = n->wait_ns;
	uint32_t quick;

	sample_node_poll_runnable(n);
	quick = n->poll_count ? 1000 * n->poll_sum / n->poll_count : 0;
	n->poll_sum = n->poll_count = 0;
	n->wait_ns = waited;
	/* Prefer the kernel's average over the interval to the instantaneous counts. */
	return waited && before && ns > 0 ? busy + time_share(before / 1000, waited / 1000, ns)
					  : quick;
}

/* ------------------------------------------------------------------ runnable: container */

/*
 * Returns the CPU demand of all jobs. Short-lived jobs, whose guests have not reported, are
 * estimated from the CPU time that the reports do not explain.
 */
static uint32_t demand_of_jobs(const struct sample_of_jobs *jobs, uint32_t used, uint32_t pressure)
{
	uint32_t sum = jobs->demand, lost = used > jobs->used ? used - jobs->used : 0;

	if (lost >= BUSY_JOBS)
		sum += lost > 1000 * jobs->unreported ? lost : 1000 * jobs->unreported;
	return sum < used + pressure && lost >= BUSY_JOBS ? used + pressure : sum;
}

/*
 * A node with many processes scans them less often, so that the cost per second stays the same.
 * Until the next scan, it assumes that as many wait as before, or fewer if they use less CPU.
 */
static uint32_t demand_of_others(struct sample_node *n, int64_t now_ns, uint32_t used,
				 uint32_t by_owner)
{
	struct process_scan *s = &n->scan;
	uint32_t processes = 0;
	struct dirent *e;

	/* Never skip the first scan: it is the baseline for later ones. */
	if (n->sampled_ns && by_owner < IDLE && used < HELPERS_IDLE)
		return used;
	s->used_sum += used;
	if (s->samples++ < s->pause)
		return used +
		       (uint32_t)((uint64_t)s->waiting * MIN(used, s->used) / MAX(s->used, 1));
	cpu_demand_begin(n->demand, now_ns);
	rewinddir(n->proc);
	while ((e = readdir(n->proc))) {
		if (e->d_name[0] < '1' || e->d_name[0] > '9')
			continue;
		cpu_demand_add_process(n->demand, (pid_t)number_after(e->d_name, "", 10));
		processes++;
	}
	*s = (struct process_scan){.pause = processes / SCANNED_PER_SAMPLE,
				   .used = (uint32_t)(s->used_sum / s->samples)};
	s->waiting = cpu_demand_end(n->demand, s->used, 0);
	s->waiting -= MIN(s->waiting, s->used);
	return used + s->waiting;
}

/* ------------------------------------------------------------------ the whole sample */

static uint32_t read_pressure(struct sample_node *n, unsigned int which, int64_t ns)
{
	uint64_t usec = node_stall_usec(n, which), before = n->stalled_usec[which];

	n->stalled_usec[which] = usec;
	return n->sampled_ns ? time_share(before, usec, ns) : 0;
}

/* Divides the @tasks outside jobs, which have @used so much CPU, by the owner's part of that. */
static uint32_t owner_share(uint32_t tasks, uint32_t used, uint32_t by_owner)
{
	return by_owner < IDLE ? 0 : (uint32_t)((uint64_t)MAX(tasks, used) * by_owner / used);
}

static void read_tasks(struct sample_node *n, int64_t now_ns, const struct sample_of_jobs *jobs,
		       struct sample_reading *ret)
{
	uint64_t used = cpu_usec(cgroup_limits_top(&n->limits)),
		 by_jobs = cpu_usec(n->config.jobs_cgroup), own = cpu_usec(n->config.own_cgroup),
		 wait = 0;
	uint32_t of_jobs = 0, of_mosix = 0, waiting = 0, in_jobs;
	int64_t ns = now_ns - n->sampled_ns;

	if (n->config.own_cgroup &&
	    strncmp(n->config.jobs_cgroup, n->config.own_cgroup, strlen(n->config.own_cgroup)) != 0)
		own += by_jobs;
	(void)(n->config.jobs_cgroup &&
	       read_stall_usec(n->config.jobs_cgroup, "cpu.pressure", &wait));
	if (n->sampled_ns) {
		ret->details.busy = time_share(n->used_usec, used, ns);
		of_jobs = time_share(n->jobs_usec, by_jobs, ns);
		of_mosix = time_share(n->own_usec, own, ns);
		waiting = time_share(n->jobs_stalled_usec, wait, ns);
	}
	n->used_usec = used;
	n->jobs_usec = by_jobs;
	n->own_usec = own;
	n->jobs_stalled_usec = wait;
	of_jobs = of_jobs < ret->details.busy ? of_jobs : ret->details.busy;
	of_mosix = MIN(MAX(of_mosix, of_jobs), ret->details.busy);
	in_jobs = demand_of_jobs(jobs, of_jobs, waiting);
	if (n->config.whole_machine) {
		uint32_t all = runnable_whole(n, ret->details.busy, n->sampled_ns ? ns : 0);

		/*
		 * Tasks throttled by a quota are in no run queue, but the jobs' demand includes
		 * them.
		 */
		ret->details.runnable = all > jobs->demand ? all : jobs->demand;
	} else {
		ret->details.runnable =
			in_jobs + demand_of_others(n, now_ns, ret->details.busy - of_jobs,
						   ret->details.busy - of_mosix);
	}
	ret->details.owner_tasks =
		owner_share(ret->details.runnable - MIN(in_jobs, ret->details.runnable),
			    ret->details.busy - of_jobs, ret->details.busy - of_mosix);
}

void sample_node_read(struct sample_node *n, int64_t now_ns, const struct sample_of_jobs *jobs,
		      struct sample_reading *ret)
{
	struct sample_pressure *p = &ret->details.pressure;
	int64_t ns = now_ns - n->sampled_ns;

	*ret = (struct sample_reading){.cpus = n->config.cpus};
	if (n->count % RARELY == 0)
		n->quota = cgroup_limits_cpu(&n->limits);
	if (n->quota)
		ret->cpus = n->quota < ret->cpus ? n->quota : ret->cpus;
	sample_node_memory(n, ret);
	p->cpu = read_pressure(n, PRESSURE_CPU, ns);
	p->memory = read_pressure(n, PRESSURE_MEMORY, ns);
	p->io = read_pressure(n, PRESSURE_IO, ns);
	read_tasks(n, now_ns, jobs, ret);
	n->sampled_ns = now_ns;
	n->count++;
}
