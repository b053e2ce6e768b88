/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Numbers the holdings of a process; see file_places.h. */
#include "ckpt/files/file_places.h"

#include <errno.h>
#include <fcntl.h>

/* A place is a descriptor number, or one of these flags and a value. Checkpoints store places. */
#define PLACE_MAPPING (UINT64_C(1) << 63) /* the value is the mapping's start address */
#define PLACE_LINK (UINT64_C(1) << 62)    /* the value is an enum held_link */

/* A shared mapping may allow writes that its neighbour does not. */
static bool has_own_place(const struct proc_mapping *m, const struct proc_mapping *before)
{
	return m->inode &&
	       (m->shared || !before || m->inode != before->inode || m->dev != before->dev);
}

bool file_places_next(struct job_process *p, struct holding **h)
{
	const struct proc_mapping *before = *h ? (*h)->mapping : NULL;

	while (process_next(p, HOLDS_LINK | HOLDS_DESCRIPTOR | HOLDS_MAPPING, h))
		if (!(*h)->mapping || has_own_place((*h)->mapping, before))
			return true;
	return false;
}

uint64_t file_places_of_mapping(uint64_t start)
{
	return PLACE_MAPPING | start;
}

uint64_t file_places_of(const struct holding *h)
{
	if (h->mapping)
		return file_places_of_mapping(h->mapping->start);
	return h->kind == HOLDS_LINK ? PLACE_LINK | (uint32_t)h->number : (uint32_t)h->number;
}

struct holding *file_places_find(struct job_process *p, uint64_t place)
{
	if (place & PLACE_MAPPING)
		return process_find(p, HOLDS_MAPPING, place & ~PLACE_MAPPING);
	return process_find(p, place & PLACE_LINK ? HOLDS_LINK : HOLDS_DESCRIPTOR,
			    place & ~PLACE_LINK);
}

static uint64_t rank_of(uint64_t place)
{
	return place & PLACE_LINK ? place & ~PLACE_LINK : place + HELD_LINKS;
}

int file_places_compare(const void *a, const void *b)
{
	const uint64_t x = rank_of(*(const uint64_t *)a), y = rank_of(*(const uint64_t *)b);

	return (x > y) - (x < y);
}

/* mosix-mfs invents attributes without times for a node's "/". */
static bool is_invented(const struct statx *st)
{
	return S_ISDIR(st->stx_mode) && !st->stx_ctime.tv_sec;
}

static bool stat_path(const char *path, int sync, struct statx *ret)
{
	return statx(AT_FDCWD, path, sync | AT_NO_AUTOMOUNT, STATX_BASIC_STATS | STATX_MNT_ID,
		     ret) == 0;
}

bool file_places_stat(struct holding *h, struct statx *ret)
{
	return holding_stat(h, ret) &&
	       (!is_invented(ret) || stat_path(holding_link(h).s, AT_STATX_FORCE_SYNC, ret));
}

bool file_places_stat_path(const char *path, struct statx *ret)
{
	return stat_path(path, AT_STATX_DONT_SYNC, ret) &&
	       (!is_invented(ret) || stat_path(path, AT_STATX_FORCE_SYNC, ret));
}

bool file_places_is_process_gone(int error)
{
	return error == -ENOENT || error == -ESRCH || error == -EACCES;
}
