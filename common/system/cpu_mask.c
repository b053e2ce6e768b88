/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes with sets of CPUs, and reads their topology from sysfs; see cpu_mask.h. */
#include "common/system/cpu_mask.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/number.h"
#include "common/system/kernel_file.h"

#define LIST_MAX 16384 /* bytes; every second CPU takes up to 5 */

unsigned int cpu_mask_next(const struct cpu_mask *m, unsigned int cpu)
{
	while (cpu < CPU_MASK_BITS && !cpu_mask_has(m, cpu))
		cpu = m->bytes[cpu / 8] ? cpu + 1 : (cpu | 7) + 1;
	return cpu;
}

unsigned int cpu_mask_count(const struct cpu_mask *m)
{
	unsigned int count = 0;

	CPU_MASK_EACH (cpu, m)
		count++;
	return count;
}

size_t cpu_mask_size(const struct cpu_mask *m)
{
	size_t size = sizeof(m->bytes);

	while (size && !m->bytes[size - 1])
		size--;
	return size;
}

bool cpu_mask_covers(const struct cpu_mask *m, const struct cpu_mask *part)
{
	for (size_t i = 0; i < sizeof(m->bytes); i++)
		if (part->bytes[i] & ~m->bytes[i])
			return false;
	return true;
}

bool cpu_mask_is_equal(const struct cpu_mask *a, const struct cpu_mask *b)
{
	return memcmp(a->bytes, b->bytes, sizeof(a->bytes)) == 0;
}

struct cpu_mask cpu_mask_and(const struct cpu_mask *a, const struct cpu_mask *b)
{
	struct cpu_mask both = *a;

	for (size_t i = 0; i < sizeof(both.bytes); i++)
		both.bytes[i] &= b->bytes[i];
	return both;
}

struct cpu_mask cpu_mask_from_bytes(const uint8_t *bytes, size_t len)
{
	struct cpu_mask m = {0};

	if (len)
		memcpy(m.bytes, bytes, MIN(len, sizeof(m.bytes)));
	return m;
}

struct cpu_mask cpu_mask_from_list(const char *text)
{
	struct cpu_mask m = {0};

	for (uint64_t first; number_take(&text, 10, &first); text += *text == ',') {
		uint64_t last = first;

		if (*text == '-') {
			text++;
			(void)number_take(&text, 10, &last);
		}
		for (uint64_t cpu = first; cpu <= last && cpu < CPU_MASK_BITS; cpu++)
			cpu_mask_add(&m, (unsigned int)cpu);
	}
	return m;
}

int cpu_mask_get(pid_t tid, struct cpu_mask *ret)
{
	*ret = (struct cpu_mask){0};
	return syscall(SYS_sched_getaffinity, tid, sizeof(ret->bytes), ret->bytes) < 0 ? -errno : 0;
}

int cpu_mask_set(pid_t tid, const struct cpu_mask *m)
{
	return syscall(SYS_sched_setaffinity, tid, sizeof(m->bytes), m->bytes) < 0 ? -errno : 0;
}

/* The kernel answers a request for all CPUs with those of the cpuset, also under cgroup v1. */
int cpu_mask_widen(void)
{
	struct cpu_mask all;

	memset(&all, UINT8_MAX, sizeof(all));
	return cpu_mask_set(0, &all);
}

bool cpu_mask_get_taskset(struct cpu_mask *ret)
{
	struct cpu_mask widest;
	bool is_narrower;

	if (cpu_mask_get(0, ret) < 0)
		return false;
	if (cpu_mask_widen() < 0)
		return true;
	is_narrower = cpu_mask_get(0, &widest) < 0 || !cpu_mask_covers(ret, &widest);
	if (is_narrower)
		(void)cpu_mask_set(0, ret);
	return is_narrower;
}

/* ------------------------------------------------------------------ topology */

struct cpu_mask cpu_mask_read(const char *dir, const char *name)
{
	char text[LIST_MAX];

	return cpu_mask_from_list(kernel_file_read(dir, name, text, sizeof(text)) ? text : "");
}

void cpu_topology_read(struct cpu_topology *ret, const char *dir, const struct cpu_mask *cpus)
{
	const struct cpu_mask nodes = cpu_mask_read(dir, "node/online");
	char name[64];

	*ret = (struct cpu_topology){.cpus = *cpus};
	CPU_MASK_EACH (cpu, cpus) {
		struct cpu_mask threads;

		snprintf(name, sizeof(name), "cpu/cpu%u/topology/thread_siblings_list", cpu);
		threads = cpu_mask_read(dir, name);
		ret->core[cpu] = (uint16_t)MIN(cpu_mask_next(&threads, 0), cpu);
	}
	CPU_MASK_EACH (node, &nodes) {
		struct cpu_mask members;

		snprintf(name, sizeof(name), "node/node%u/cpulist", node);
		members = cpu_mask_read(dir, name);
		CPU_MASK_EACH (cpu, &members)
			ret->node[cpu] = (uint16_t)cpu_mask_next(&members, 0);
	}
}

unsigned int cpu_topology_cores(const struct cpu_topology *t)
{
	struct cpu_mask cores = {0};

	CPU_MASK_EACH (cpu, &t->cpus)
		cpu_mask_add(&cores, t->core[cpu]);
	return cpu_mask_count(&cores);
}

unsigned int cpu_topology_own_cores(void)
{
	struct cpu_topology t;
	struct cpu_mask own;

	if (cpu_mask_get(0, &own) < 0)
		return 0;
	cpu_topology_read(&t, CPU_TOPOLOGY_DIR, &own);
	return cpu_topology_cores(&t);
}
