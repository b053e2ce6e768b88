/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: builds the mappings of forked_plan.h. Each process
 * maps its memory at a temporary place before it forks its children. A child takes its parent's
 * mapping over, discards the pages that the two do not share, and adds those that it lacks.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/restore/forked_plan.h"
#include "ckpt/preload/restore/inherited_areas.h"
#include "ckpt/preload/worker_files.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define CHUNK (256u << 10) /* stays in the CPU's cache between clearing and filling */

/* The functions that return bool set errno when they fail. */

static bool read_at(int fd, void *ret, size_t len, uint64_t offset)
{
	errno = EBADMSG;
	return pread(fd, ret, len, (off_t)offset) == (ssize_t)len;
}

static void *plain_mmap(void *place, size_t len, int prot, int flags, int fd, off64_t offset)
{
	long r = syscall(SYS_mmap, place, len, prot, flags, fd, offset);

	/* For a while criu makes all mappings writable, even reservations beyond all memory. */
	if (r == -1 && errno == ENOMEM && flags & MAP_FIXED)
		r = syscall(SYS_mmap, place, len, prot, flags | MAP_NORESERVE, fd, offset);
	return (void *)r;
}

/* Frees the pages in the file along the way, so that the node does not hold them twice. */
static bool move_pages(int file, const struct forked_step *step, char *to)
{
	for (uint64_t at = step->start; at < step->end; at += CHUNK, to += CHUNK) {
		const size_t len = MIN(step->end - at, CHUNK);

		(void)madvise(to, len, MADV_POPULATE_WRITE); /* saves a fault for each page */
		if (!read_at(file, to, len, at))
			return false;
		fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)at, (off_t)len);
	}
	return true;
}

static bool take_steps(int plan, const struct forked_area *area, uint64_t offset)
{
	_cleanup_fd_ int file = -1;
	uint64_t opened = 0;

	for (uint64_t i = 0; i < area->step_count; i++) {
		struct forked_step step;
		char name[32], *to;

		if (!read_at(plan, &step, sizeof(step), offset + i * sizeof(step)))
			return false;
		to = (char *)area->place + (step.start - area->start);
		if (!step.file) {
			if (madvise(to, step.end - step.start, MADV_DONTNEED) < 0)
				return false;
			continue;
		}
		if (step.file != opened) {
			opened = step.file;
			snprintf(name, sizeof(name), FORKED_PAGES, (unsigned int)opened);
			fd_close(file);
			file = worker_files_open(name);
		}
		if (file < 0 || !move_pages(file, &step, to))
			return false;
	}
	return true;
}

static bool inherit_area(int plan, const struct forked_area *area, int prot)
{
	const size_t len = area->end - area->start;
	struct forked_area parent;

	return read_at(plan, &parent, sizeof(parent), area->parent) && parent.pid == getppid() &&
	       mremap((char *)parent.place + (area->start - parent.start), area->inherited_bytes,
		      len, MREMAP_FIXED | MREMAP_MAYMOVE, area->place) == area->place &&
	       mprotect(area->place, len, prot) == 0;
}

static bool build_area(void *place, size_t len, int prot, int flags, uint64_t offset)
{
	_cleanup_fd_ int plan = worker_files_open(FORKED_PLAN);
	struct forked_area area;

	if (plan < 0 || !read_at(plan, &area, sizeof(area), offset) || area.pid ||
	    area.end - area.start != len)
		return false;
	area.place = place;
	area.pid = getpid();
	if (plain_mmap(place, len, prot, flags | MAP_ANONYMOUS, -1, 0) != place)
		return false;
	if (area.inherited_bytes && !inherit_area(plan, &area, prot))
		return false;
	return take_steps(plan, &area, offset + sizeof(area)) &&
	       fd_pwrite_full(plan, &area, sizeof(area), offset) == 0;
}

void *mmap64(void *place, size_t len, int prot, int flags, int fd, off64_t offset)
{
	void *inherited = inherited_areas_map(place, len, prot, flags, fd, (uint64_t)offset);

	if (inherited)
		return inherited;
	if (fd != FORKED_FD)
		return plain_mmap(place, len, prot, flags, fd, offset);
	return build_area(place, len, prot, flags, (uint64_t)offset) ? place : MAP_FAILED;
}
