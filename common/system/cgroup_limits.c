/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the cgroups above this process and reads their CPU and memory limits; see cgroup_limits.h.
 */
#include "common/system/cgroup_limits.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/mountinfo.h"

#define TEXT_MAX (256u << 10)

/* cgroup v1 shows "no limit" as the largest possible number of pages. */
#define V1_NONE (INT64_MAX / 2)

/* ------------------------------------------------------------------ finding the groups */

/* True if the comma-separated @list contains @word. */
static bool has_word(const char *list, const char *word)
{
	size_t len = strlen(word);

	for (const char *p = list; p; p = strchr(p, ',') ? strchr(p, ',') + 1 : NULL)
		if (strncmp(p, word, len) == 0 && (p[len] == ',' || p[len] == '\0'))
			return true;
	return false;
}

/*
 * Finds our cgroup in the text of /proc/self/cgroup: "0::PATH" for v2, or a line such as
 * "N:cpu,cpuacct:PATH" for the controller @v1.
 */
static bool own_path(const char *text, const char *v1, char *ret, size_t size)
{
	_cleanup_free_ char *copy = strdup(text);
	char *save, *line;

	if (!copy)
		return false;
	for (line = strtok_r(copy, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		char *list = strchr(line, ':');
		char *path = list ? strchr(list + 1, ':') : NULL;

		if (!path)
			continue;
		*path++ = '\0';
		list++;
		if (v1 ? has_word(list, v1) : *list == '\0')
			return (size_t)snprintf(ret, size, "%s", path) < size;
	}
	return false;
}

/* Finds the first mount of the hierarchy; later mounts show the same cgroups. Modifies @text. */
static bool find_mount(char *text, const char *v1, struct mountinfo *ret)
{
	int r;

	while ((r = mountinfo_next(&text, ret)))
		if (r > 0 && strcmp(ret->type, v1 ? "cgroup" : "cgroup2") == 0 &&
		    (!v1 || has_word(ret->options, v1)))
			return true;
	return false;
}

/*
 * Returns the part of @path below the mount's root. A container may see the full path although it
 * mounts only its own subtree.
 */
static const char *below_root(const struct mountinfo *m, const char *path)
{
	size_t len = strlen(m->root);

	if (strcmp(m->root, "/") == 0)
		return strncmp(path, "/..", 3) == 0 ? "" : path;
	if (strncmp(path, m->root, len) == 0 && (path[len] == '/' || path[len] == '\0'))
		return path + len;
	return "";
}

static void find_chain(struct limits_chain *c, const char *root, const char *groups,
		       const char *mounts, const char *v1)
{
	char path[LIMITS_PATH_MAX], dir[3 * LIMITS_PATH_MAX];
	_cleanup_free_ char *copy = strdup(mounts);
	struct mountinfo m;
	size_t top;

	c->v1 = v1 != NULL;
	if (!copy || !own_path(groups, v1, path, sizeof(path)) || !find_mount(copy, v1, &m))
		return;
	snprintf(dir, sizeof(dir), "%s%s", root, m.point);
	top = strlen(dir);
	snprintf(dir + top, sizeof(dir) - top, "%s", below_root(&m, path));
	for (size_t end = strlen(dir); c->count < LIMITS_LEVELS; c->count++) {
		while (end > top && dir[end - 1] == '/')
			dir[--end] = '\0';
		if (end >= LIMITS_PATH_MAX)
			return;
		memcpy(c->dirs[c->count], dir, end + 1);
		if (end <= top) {
			c->count++;
			return;
		}
		while (end > top && dir[end - 1] != '/')
			dir[--end] = '\0';
	}
}

int cgroup_limits_find(struct limits *l, const char *root)
{
	_cleanup_free_ char *groups = NULL, *mounts = NULL;
	char path[LIMITS_PATH_MAX];
	int r;

	*l = (struct limits){.root = root};
	snprintf(path, sizeof(path), "%s/proc/self/cgroup", root);
	r = file_read_at(AT_FDCWD, path, TEXT_MAX, &groups, NULL);
	if (r < 0)
		return r;
	snprintf(path, sizeof(path), "%s/proc/self/mountinfo", root);
	r = file_read_at(AT_FDCWD, path, TEXT_MAX, &mounts, NULL);
	if (r < 0)
		return r;
	find_chain(&l->v2, root, groups, mounts, NULL);
	find_chain(&l->cpu, root, groups, mounts, "cpu");
	find_chain(&l->memory, root, groups, mounts, "memory");
	return 0;
}

void cgroup_limits_add(struct limits *l, const char *dir)
{
	struct limits_chain *c = &l->v2;

	if (!c->count || c->count == LIMITS_LEVELS)
		return;
	memmove(&c->dirs[1], &c->dirs[0], c->count++ * sizeof(c->dirs[0]));
	snprintf(c->dirs[0], sizeof(c->dirs[0]), "%s", dir);
}

const char *cgroup_limits_top(const struct limits *l)
{
	return l->v2.count ? l->v2.dirs[l->v2.count - 1] : NULL;
}

/* ------------------------------------------------------------------ reading */

/* Returns false if the file is missing or says "max". */
static bool read_number(const char *dir, const char *name, uint64_t *ret)
{
	char buf[64];

	return kernel_file_read(dir, name, buf, sizeof(buf)) && sscanf(buf, "%" SCNu64, ret) == 1;
}

/* ------------------------------------------------------------------ CPU */

static bool quota_v2(const char *dir, uint64_t *quota, uint64_t *period)
{
	char buf[64];

	return kernel_file_read(dir, "cpu.max", buf, sizeof(buf)) &&
	       sscanf(buf, "%" SCNu64 " %" SCNu64, quota, period) == 2;
}

static bool quota_v1(const char *dir, uint64_t *quota, uint64_t *period)
{
	char buf[64];
	int64_t n;

	if (!kernel_file_read(dir, "cpu.cfs_quota_us", buf, sizeof(buf)) ||
	    sscanf(buf, "%" SCNd64, &n) != 1 || n <= 0)
		return false;
	*quota = (uint64_t)n;
	return read_number(dir, "cpu.cfs_period_us", period);
}

static void apply_cpu_quotas(const struct limits_chain *c, uint32_t *least)
{
	for (unsigned int i = 0; i < c->count; i++) {
		uint64_t quota = 0, period = 0, n;

		if (!(c->v1 ? quota_v1 : quota_v2)(c->dirs[i], &quota, &period) || !period)
			continue;
		n = quota / period >= UINT32_MAX / 1000 ? UINT32_MAX : quota * 1000 / period;
		n = n ? n : 1;
		if (!*least || n < *least)
			*least = (uint32_t)n;
	}
}

uint32_t cgroup_limits_cpu(const struct limits *l)
{
	uint32_t least = 0;

	apply_cpu_quotas(&l->v2, &least);
	apply_cpu_quotas(&l->cpu, &least);
	return least;
}

/* ------------------------------------------------------------------ memory */

struct memory_names {
	const char *limit, *usage;
	const char *caches[3]; /* the keys of memory.stat that count as free */
};

static uint64_t cached_bytes(const char *dir, const struct memory_names *n)
{
	uint64_t sum = 0;
	char buf[8192];

	if (!kernel_file_read(dir, "memory.stat", buf, sizeof(buf)))
		return 0;
	for (size_t i = 0; i < ARRAY_SIZE(n->caches) && n->caches[i]; i++)
		sum += kernel_file_number(buf, n->caches[i]);
	return sum;
}

static void apply_memory_limits(const struct limits_chain *c, const struct memory_names *n,
				uint64_t *total, uint64_t *free)
{
	for (unsigned int i = 0; i < c->count; i++) {
		uint64_t limit, usage, reclaimable = 0;

		if (!read_number(c->dirs[i], n->limit, &limit) || limit > V1_NONE)
			continue;
		if (limit < *total)
			*total = limit;
		if (!read_number(c->dirs[i], n->usage, &usage))
			continue;
		if (n->caches[0])
			reclaimable = cached_bytes(c->dirs[i], n);
		usage -= reclaimable < usage ? reclaimable : usage;
		limit -= usage < limit ? usage : limit;
		if (limit < *free)
			*free = limit;
	}
}

void cgroup_limits_memory(const struct limits *l, uint64_t *total, uint64_t *free)
{
	static const struct memory_names v2 = {"memory.max", "memory.current", {"inactive_file"}};
	static const struct memory_names v1 = {
		"memory.limit_in_bytes", "memory.usage_in_bytes", {"total_inactive_file"}};

	apply_memory_limits(&l->v2, &v2, total, free);
	apply_memory_limits(&l->memory, &v1, total, free);
}

void cgroup_limits_headroom(const struct limits *l, uint64_t *total, uint64_t *free)
{
	static const struct memory_names v2 = {
		"memory.max",
		"memory.current",
		{"inactive_file", "active_file", "slab_reclaimable"}};
	static const struct memory_names v1 = {"memory.limit_in_bytes",
					       "memory.usage_in_bytes",
					       {"total_inactive_file", "total_active_file"}};

	apply_memory_limits(&l->v2, &v2, total, free);
	apply_memory_limits(&l->memory, &v1, total, free);
}

void cgroup_limits_swap(const struct limits *l, uint64_t *total, uint64_t *free)
{
	static const struct memory_names v2 = {"memory.swap.max", "memory.swap.current", {NULL}};

	apply_memory_limits(&l->v2, &v2, total, free);
}
