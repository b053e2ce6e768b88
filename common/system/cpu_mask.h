/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets of CPUs, as the affinity of a thread, and the cores and NUMA nodes to which CPUs belong. */
#ifndef MOSIX_COMMON_SYSTEM_CPU_MASK_H
#define MOSIX_COMMON_SYSTEM_CPU_MASK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define CPU_MASK_BITS 4096u

/* On a little-endian machine, these are the bytes of a cpu_set_t. */
struct cpu_mask {
	uint8_t bytes[CPU_MASK_BITS / 8];
};

static inline bool cpu_mask_has(const struct cpu_mask *m, unsigned int cpu)
{
	return m->bytes[cpu / 8] >> cpu % 8 & 1;
}

static inline void cpu_mask_add(struct cpu_mask *m, unsigned int cpu)
{
	m->bytes[cpu / 8] |= (uint8_t)(1u << cpu % 8);
}

/* Returns the lowest CPU of @m that is at least @cpu, or CPU_MASK_BITS. */
unsigned int cpu_mask_next(const struct cpu_mask *m, unsigned int cpu);

#define CPU_MASK_EACH(cpu, m)                                               \
	for (unsigned int cpu = cpu_mask_next(m, 0); (cpu) < CPU_MASK_BITS; \
	     (cpu) = cpu_mask_next(m, (cpu) + 1))

unsigned int cpu_mask_count(const struct cpu_mask *m);
/* Returns how many bytes of @m reach its last CPU. */
size_t cpu_mask_size(const struct cpu_mask *m);
/* True if @m has all CPUs of @part. */
bool cpu_mask_covers(const struct cpu_mask *m, const struct cpu_mask *part);
bool cpu_mask_is_equal(const struct cpu_mask *a, const struct cpu_mask *b);
struct cpu_mask cpu_mask_and(const struct cpu_mask *a, const struct cpu_mask *b);
/* Ignores CPUs from CPU_MASK_BITS on. */
struct cpu_mask cpu_mask_from_bytes(const uint8_t *bytes, size_t len);
/* Parses a list of the kernel, such as "0-3,8", up to the first character that does not fit. */
struct cpu_mask cpu_mask_from_list(const char *text);
/* Reads such a list from a file. The set is empty if that fails. */
struct cpu_mask cpu_mask_read(const char *dir, const char *name);

/* Get and set the affinity of a thread; 0 is the caller. They return 0 or a negative errno. */
int cpu_mask_get(pid_t tid, struct cpu_mask *ret);
int cpu_mask_set(pid_t tid, const struct cpu_mask *m);
/* Gets the caller's affinity. Returns true if it is narrower than the caller's cpuset. */
bool cpu_mask_get_taskset(struct cpu_mask *ret);
/* Lets the caller use all CPUs of its cpuset. */
int cpu_mask_widen(void);

struct cpu_topology {
	struct cpu_mask cpus;
	/* For each of those, the lowest CPU of its core and of its NUMA node. */
	uint16_t core[CPU_MASK_BITS], node[CPU_MASK_BITS];
};

#define CPU_TOPOLOGY_DIR "/sys/devices/system"

/* Describes @cpus. If @dir says nothing, each CPU is a core, and all are on one node. */
void cpu_topology_read(struct cpu_topology *ret, const char *dir, const struct cpu_mask *cpus);
unsigned int cpu_topology_cores(const struct cpu_topology *t);
/* Returns the number of cores on which the caller may run, or 0 if that is not known. */
unsigned int cpu_topology_own_cores(void);

#endif
