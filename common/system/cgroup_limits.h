/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads how much CPU and memory this process may use according to its cgroup and all ancestors, v2
 * or v1, wherever they are mounted. mosixd sizes the node by these limits, which matters in a
 * container.
 */
#ifndef MOSIX_COMMON_SYSTEM_CGROUP_LIMITS_H
#define MOSIX_COMMON_SYSTEM_CGROUP_LIMITS_H

#include <stdint.h>

#include "common/system/kernel_file.h"

#define LIMITS_LEVELS 12
#define LIMITS_PATH_MAX 512

/* The cgroups of one hierarchy, from our own up to the highest visible one. */
struct limits_chain {
	bool v1;
	unsigned int count;
	char dirs[LIMITS_LEVELS][LIMITS_PATH_MAX];
};

struct limits {
	const char *root;                /* prefix of all paths, "" except in tests; not owned */
	struct limits_chain v2;          /* count 0: none */
	struct limits_chain cpu, memory; /* v1 */
};

/*
 * Finds the cgroups through /proc/self/cgroup and /proc/self/mountinfo. Returns 0 or a negative
 * errno; a system without cgroups is not an error.
 */
int cgroup_limits_find(struct limits *l, const char *root);

/* Also heeds the limits of the v2 cgroup @dir, which need not exist. */
void cgroup_limits_add(struct limits *l, const char *dir);

/* Returns the tightest CPU quota in 1/1000 of a CPU, or 0 if there is none. */
uint32_t cgroup_limits_cpu(const struct limits *l);

/*
 * Lowers *@total and *@free, which the caller sets to the machine's values in bytes, to what the
 * cgroups allow.
 */
void cgroup_limits_memory(const struct limits *l, uint64_t *total, uint64_t *free);
/* Likewise, but even caches in use count as free: the kernel drops them before it kills. */
void cgroup_limits_headroom(const struct limits *l, uint64_t *total, uint64_t *free);
/* Like cgroup_limits_memory(), for swap. */
void cgroup_limits_swap(const struct limits *l, uint64_t *total, uint64_t *free);

/* Returns the highest visible v2 cgroup, which in a container is the container's own, or NULL. */
const char *cgroup_limits_top(const struct limits *l);

#endif
