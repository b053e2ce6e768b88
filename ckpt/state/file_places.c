/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps places to the links in /proc/PID: fd, map_files, cwd, root and exe. See file_places.h. */
#include "ckpt/state/file_places.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

/* A place is a descriptor number, or one of these flags and a value. Checkpoints store places. */
#define PLACE_MAPPING (1ull << 63) /* the value is the mapping's start address */
#define PLACE_LINK (1ull << 62)    /* the value is an index into links[] */

static const char *const links[] = {"cwd", "root", "exe"};
#define LINK_COUNT ARRAY_SIZE(links)
#define PLACE_EXECUTABLE (PLACE_LINK | 2)

struct mapping {
	uint64_t start, end;
	uint64_t file; /* the same for neighbours that map the same file */
	bool shared;   /* it may allow writes that its neighbour does not */
};

struct file_places {
	int proc; /* /proc/PID */
	struct mapping *maps;
	size_t map_count, map_size;
};

uint64_t file_places_of_mapping(uint64_t start)
{
	return PLACE_MAPPING | start;
}

static int add_mapping(void *arg, const struct proc_mapping *m)
{
	struct file_places *p = arg;

	if (!m->inode)
		return 0;
	return ARRAY_APPEND(
		p->maps, p->map_size, p->map_count,
		(struct mapping){m->start, m->end, m->inode ^ (uint64_t)m->dev << 32, m->shared});
}

int file_places_open(struct file_places **ret, pid_t pid)
{
	_cleanup_(file_places_freep) struct file_places *p = calloc(1, sizeof(*p));
	int r;

	if (!p)
		return -ENOMEM;
	p->proc = open(proc_path(pid, ".").s, O_PATH | O_DIRECTORY | O_CLOEXEC);
	r = p->proc < 0 ? -errno : proc_maps_each(pid, add_mapping, p);
	if (r == 0)
		*ret = steal_ptr(p);
	return r;
}

void file_places_freep(struct file_places **p)
{
	if (!*p)
		return;
	fd_close((*p)->proc);
	free((*p)->maps);
	free(*p);
}

static int each_descriptor(const struct file_places *p, int (*fn)(void *arg, uint64_t place),
			   void *arg)
{
	_cleanup_dir_ DIR *d = NULL;
	struct dirent *e;
	int r = fd_opendir(p->proc, "fd", &d);

	while (r == 0 && (e = readdir(d))) {
		if (*e->d_name != '.')
			r = fn(arg, number_after(e->d_name, "", 10));
	}
	return r;
}

int file_places_each(const struct file_places *p, int (*fn)(void *arg, uint64_t place), void *arg)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < LINK_COUNT; i++)
		r = fn(arg, PLACE_LINK | i);
	if (r == 0)
		r = each_descriptor(p, fn, arg);
	for (size_t i = 0; r == 0 && i < p->map_count; i++) {
		if (i == 0 || p->maps[i].shared || p->maps[i].file != p->maps[i - 1].file)
			r = fn(arg, PLACE_MAPPING | p->maps[i].start);
	}
	return r;
}

static uint64_t rank_of(uint64_t place)
{
	return place & PLACE_LINK ? place & ~PLACE_LINK : place + LINK_COUNT;
}

int file_places_compare(const void *a, const void *b)
{
	const uint64_t x = rank_of(*(const uint64_t *)a), y = rank_of(*(const uint64_t *)b);

	return (x > y) - (x < y);
}

struct place_path {
	char path[64]; /* below /proc/PID */
};

static const struct mapping *mapping_at(const struct file_places *p, uint64_t address)
{
	size_t low = 0, high = p->map_count;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (p->maps[middle].end <= address)
			low = middle + 1;
		else
			high = middle;
	}
	return low < p->map_count && p->maps[low].start <= address ? &p->maps[low] : NULL;
}

static bool place_path(const struct file_places *p, uint64_t place, struct place_path *ret)
{
	const struct mapping *m;

	if (place & PLACE_MAPPING) {
		m = mapping_at(p, place & ~PLACE_MAPPING);
		if (!m)
			return false;
		snprintf(ret->path, sizeof(ret->path), "map_files/%lx-%lx", m->start, m->end);
	} else if (place & PLACE_LINK) {
		if ((place & ~PLACE_LINK) >= LINK_COUNT)
			return false;
		snprintf(ret->path, sizeof(ret->path), "%s", links[place & ~PLACE_LINK]);
	} else {
		snprintf(ret->path, sizeof(ret->path), "fd/%lu", place);
	}
	return true;
}

int file_places_stat_at(int dir, const char *path, struct statx *ret)
{
	const unsigned int mask = STATX_BASIC_STATS | STATX_MNT_ID;

	if (statx(dir, path, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, mask, ret) < 0)
		return -errno;
	/* mosix-mfs invents attributes without times for a node's "/" and for unborn files. */
	if ((S_ISDIR(ret->stx_mode) || S_ISREG(ret->stx_mode)) && !ret->stx_ctime.tv_sec &&
	    statx(dir, path, AT_STATX_FORCE_SYNC | AT_NO_AUTOMOUNT, mask, ret) < 0)
		return -errno;
	return 0;
}

int file_places_stat(const struct file_places *p, uint64_t place, struct statx *ret)
{
	struct place_path at;

	if (!place_path(p, place, &at))
		return -ENOENT;
	return file_places_stat_at(p->proc, at.path, ret);
}

/* The mode of the link shows how the file is open. */
int file_places_access(const struct file_places *p, uint64_t place)
{
	struct place_path at;
	struct stat link;

	if (!(place & PLACE_MAPPING) && place & PLACE_LINK)
		return place == PLACE_EXECUTABLE ? R_OK : 0;
	if (!place_path(p, place, &at) || fstatat(p->proc, at.path, &link, AT_SYMLINK_NOFOLLOW) < 0)
		return 0;
	return (link.st_mode & S_IRUSR ? R_OK : 0) | (link.st_mode & S_IWUSR ? W_OK : 0);
}

enum place_mapping file_places_mapping(const struct file_places *p, uint64_t place)
{
	const struct mapping *m =
		place & PLACE_MAPPING ? mapping_at(p, place & ~PLACE_MAPPING) : NULL;

	if (m && m->shared)
		return PLACE_MAPS_SHARED;
	return m || place == PLACE_EXECUTABLE ? PLACE_MAPS_PRIVATELY : PLACE_MAPS_NOTHING;
}

bool file_places_is_executable(uint64_t place)
{
	return place == PLACE_EXECUTABLE;
}

bool file_places_is_appending(const struct file_places *p, uint64_t place)
{
	char path[32], text[128] = "";
	_cleanup_fd_ int fd = -1;

	snprintf(path, sizeof(path), "fdinfo/%lu", place);
	fd = openat(p->proc, path, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && read(fd, text, sizeof(text) - 1) > 0 &&
	       number_after(text, "flags:", 8) & O_APPEND;
}

bool file_places_is_process_gone(int error)
{
	return error == -ENOENT || error == -ESRCH || error == -EACCES;
}

struct place_name file_places_name(const struct file_places *p, uint64_t place)
{
	struct place_name name = {"A file of the job"};
	struct place_path at;
	ssize_t n = 0;

	if (place_path(p, place, &at))
		n = readlinkat(p->proc, at.path, name.s, sizeof(name.s) - 1);
	if (n > 0)
		name.s[n] = '\0';
	return name;
}
