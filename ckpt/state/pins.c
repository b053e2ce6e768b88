/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Divides a job's pinned CPUs into groups, and chooses new CPUs for each; see pins.h. */
#include "ckpt/state/pins.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define CORE_CPUS_MAX 2
#define SCANNED_THREADS_MAX 50000 /* the job stands still meanwhile */

/* ------------------------------------------------------------------ other programs */

void pins_load_add(struct pins_load *load, const struct cpu_mask *node, const struct cpu_mask *m)
{
	unsigned int count;

	if (cpu_mask_covers(m, node))
		return;
	count = cpu_mask_count(m);
	CPU_MASK_EACH (cpu, m)
		load->of[cpu] += PINS_THREAD / count;
}

struct scan {
	struct pins_load *load;
	struct cpu_mask node;
	unsigned int threads;
};

/* A thread that is pinned to one core may need it at any time. Others count while they run. */
static bool is_rival(pid_t tid, const struct cpu_mask *m)
{
	struct proc_stat st;

	return cpu_mask_count(m) <= CORE_CPUS_MAX ||
	       (proc_thread_stat(tid, &st) == 0 && st.state == 'R');
}

static int scan_thread(void *arg, pid_t pid, pid_t tid)
{
	struct scan *s = arg;
	struct cpu_mask m;

	if (cpu_mask_get(tid, &m) == 0 && !cpu_mask_covers(&m, &s->node) && is_rival(tid, &m))
		pins_load_add(s->load, &s->node, &m);
	return ++s->threads >= SCANNED_THREADS_MAX;
}

/* The kernel's own threads have no memory, and each CPU has dozens of them. */
static bool is_program(pid_t pid)
{
	_cleanup_free_ char *sizes = NULL;

	return proc_read(pid, "statm", &sizes) == 0 && number_after(sizes, "", 10);
}

void pins_load_scan(struct pins_load *load)
{
	_cleanup_dir_ DIR *dir = NULL;
	struct scan s = {.load = load};
	const struct dirent *entry;

	if (cpu_mask_get(0, &s.node) < 0 || fd_opendir(AT_FDCWD, "/proc", &dir) < 0)
		return;
	while (s.threads < SCANNED_THREADS_MAX && (entry = readdir(dir))) {
		const pid_t pid = (pid_t)number_parse(entry->d_name, 1, INT32_MAX);

		if (pid > 0 && is_program(pid))
			(void)tasks_each_thread_of(pid, scan_thread, &s);
	}
}

/* ------------------------------------------------------------------ groups */

struct group {
	unsigned int cpus;   /* on the last node */
	size_t threads;      /* that may use them */
	unsigned int needed; /* the CPUs that those can keep busy */
	unsigned int spare;  /* the further CPUs that it gets */
	unsigned int inside; /* while a thread is added: its CPUs in this group */
	uint16_t new_number; /* likewise: the group to which those go, or 0 */
};

/* Groups count from 1. */
struct plan {
	const struct cpu_topology *topology;
	const struct pins_load *load;
	struct group groups[CPU_MASK_BITS + 1];
	uint16_t group_count;
	uint16_t was_in[CPU_MASK_BITS], is_in[CPU_MASK_BITS]; /* for each CPU: its group, or 0 */
	uint64_t core_load[CPU_MASK_BITS];                    /* with the CPUs chosen so far */
	uint16_t core_group[CPU_MASK_BITS]; /* the last that has chosen one there */
	uint16_t last_node;
};

/* Splits each group of which the thread may use only a part. Group 0 has the unused CPUs. */
static void add_thread(struct plan *p, const struct cpu_mask *m)
{
	const unsigned int old_count = p->group_count;

	for (unsigned int i = 0; i <= old_count; i++)
		p->groups[i].inside = 0;
	CPU_MASK_EACH (cpu, m)
		p->groups[p->was_in[cpu]].inside++;
	for (unsigned int i = 0; i <= old_count; i++) {
		struct group *g = &p->groups[i];

		if (!g->inside)
			continue;
		g->new_number = (uint16_t)i;
		if (i == 0 || g->inside < g->cpus) {
			g->new_number = ++p->group_count;
			p->groups[g->new_number] =
				(struct group){.cpus = g->inside, .threads = g->threads};
			g->cpus -= MIN(g->cpus, g->inside);
		}
		p->groups[g->new_number].threads++;
	}
	CPU_MASK_EACH (cpu, m)
		p->was_in[cpu] = p->groups[p->was_in[cpu]].new_number;
}

/* Returns false if the node has too few CPUs. */
static bool size_groups(struct plan *p)
{
	const unsigned int available = cpu_mask_count(&p->topology->cpus);
	unsigned int needed = 0, spare = 0;

	for (struct group *g = &p->groups[1]; g <= &p->groups[p->group_count]; g++) {
		g->needed = (unsigned int)MIN(g->cpus, g->threads);
		g->spare = g->cpus - g->needed;
		needed += g->needed;
		spare += g->spare;
	}
	if (needed > available)
		return false;
	for (unsigned int i = 1; spare > available - needed && i <= p->group_count; i++)
		p->groups[i].spare = p->groups[i].spare * (available - needed) / spare;
	return true;
}

/* ------------------------------------------------------------------ choosing CPUs */

/* The first number that differs decides, and the lower one wins. */
struct rank {
	uint64_t numbers[5];
};

static bool is_better(const struct rank *a, const struct rank *b)
{
	for (size_t i = 0; i < ARRAY_SIZE(a->numbers); i++)
		if (a->numbers[i] != b->numbers[i])
			return a->numbers[i] < b->numbers[i];
	return false;
}

static uint64_t whole_threads(uint64_t load)
{
	return (load + PINS_THREAD / 2) / PINS_THREAD;
}

/* A spare CPU stays on a core of its group, where it takes nothing from the others. */
static struct rank rank_of(const struct plan *p, unsigned int cpu, uint16_t group, bool is_spare)
{
	const uint16_t core = p->topology->core[cpu];

	return (struct rank){{
		whole_threads(p->load->of[cpu]),
		is_spare && p->core_group[core] != group,
		whole_threads(p->core_load[core]),
		p->was_in[cpu] != group,
		p->topology->node[cpu] != p->last_node,
	}};
}

static void choose_cpu(struct plan *p, uint16_t group, bool is_spare)
{
	struct rank best = {{UINT64_MAX}};
	unsigned int chosen = 0;

	CPU_MASK_EACH (cpu, &p->topology->cpus) {
		const struct rank rank = rank_of(p, cpu, group, is_spare);

		if (!p->is_in[cpu] && is_better(&rank, &best)) {
			best = rank;
			chosen = cpu;
		}
	}
	p->is_in[chosen] = group;
	p->core_load[p->topology->core[chosen]] += PINS_THREAD;
	p->core_group[p->topology->core[chosen]] = group;
	p->last_node = p->topology->node[chosen];
}

static void choose_cpus(struct plan *p)
{
	CPU_MASK_EACH (cpu, &p->topology->cpus)
		p->core_load[p->topology->core[cpu]] += p->load->of[cpu];
	for (uint16_t group = 1; group <= p->group_count; group++)
		for (unsigned int i = 0; i < p->groups[group].needed; i++)
			choose_cpu(p, group, false);
	for (uint16_t group = 1; group <= p->group_count; group++)
		for (unsigned int i = 0; i < p->groups[group].spare; i++)
			choose_cpu(p, group, true);
}

static struct cpu_mask translate(const struct plan *p, const struct cpu_mask *old)
{
	bool has_group[CPU_MASK_BITS + 1] = {0};
	struct cpu_mask m = {0};

	CPU_MASK_EACH (cpu, old)
		has_group[p->was_in[cpu]] = true;
	CPU_MASK_EACH (cpu, &p->topology->cpus)
		if (has_group[p->is_in[cpu]])
			cpu_mask_add(&m, cpu);
	return m;
}

int pins_translate(struct cpu_mask *masks, size_t count, const struct cpu_topology *t,
		   const struct pins_load *load)
{
	_cleanup_free_ struct plan *p = calloc(1, sizeof(*p));

	if (!p)
		return -ENOMEM;
	p->topology = t;
	p->load = load;
	for (size_t i = 0; i < count; i++)
		add_thread(p, &masks[i]);
	if (!size_groups(p))
		return -ENOSPC;
	choose_cpus(p);
	for (size_t i = 0; i < count; i++)
		masks[i] = translate(p, &masks[i]);
	return 0;
}
