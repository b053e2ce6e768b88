/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds shared areas in /proc/PID/maps, and their pages by SEEK_DATA in /proc/PID/map_files. See
 * shared_memory.h.
 */
#include "ckpt/memory/shared_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

/* Less memory is hashed while criu saves the processes, and so adds nothing to the downtime. */
#define WATCHED_BYTES ((uint64_t)TEST_NUMBER("ckpt/watched-kib", 64 << 10) << 10)

struct file {
	struct hidden_owner id;
	pid_t carrier;    /* 0 until one is chosen */
	uint64_t covered; /* file offset at which the last area ends */
	/*
	 * Such a file is left to criu, which compares a private page with the file's page and so
	 * needs the latter.
	 */
	bool mapped_privately;
	bool has_code;
	UT_hash_handle hh;
};

struct search {
	dev_t kernel_dev, shm_dev;
	struct file *files;
	struct shared_areas *areas;
};

/* Returns the device on which the kernel keeps all shared memory that has no path. */
static dev_t kernel_device(void)
{
	_cleanup_fd_ int fd = memfd_create("probe", MFD_CLOEXEC);
	struct stat st;

	return fstat(fd, &st) == 0 ? st.st_dev : 0;
}

/* Looks up a file and adds it if it is new. Returns NULL if out of memory. */
static struct file *find_or_add_file(struct search *s, struct hidden_owner id)
{
	struct file *f;

	HASH_FIND(hh, s->files, &id, sizeof(id), f);
	if (f)
		return f;
	f = calloc(1, sizeof(*f));
	if (!f)
		return NULL;
	f->id = id;
	HASH_ADD(hh, s->files, id, sizeof(f->id), f);
	if (f->hh.tbl)
		return f;
	free(f);
	return NULL;
}

static bool is_anonymous(const struct proc_mapping *m)
{
	return strcmp(m->name, "/dev/zero (deleted)") == 0 ||
	       strcmp(m->name, SHARED_RESTORED_NAME) == 0;
}

static int add_area(struct shared_areas *areas, const struct proc_mapping *m, struct file *f)
{
	if (ARRAY_RESERVE(areas->list, areas->size, areas->count + 1) < 0)
		return -ENOMEM;
	areas->list[areas->count] =
		(struct shared_area){.mapping = *m, .file = f->id, .is_anonymous = is_anonymous(m)};
	areas->list[areas->count++].mapping.name = NULL;
	f->carrier = m->pid;
	f->covered = m->offset + (m->end - m->start);
	return 0;
}

/*
 * Adds a mapping as an area if it qualifies. Returns 1 for an AIO ring, which keeps all shared
 * memory of the job out of the rounds.
 */
static int consider_mapping(void *arg, const struct proc_mapping *m)
{
	struct search *s = arg;
	struct file *f;

	if (memory_is_aio_ring(m))
		return 1;
	if (!m->dev || (m->dev != s->kernel_dev && m->dev != s->shm_dev))
		return 0;
	f = find_or_add_file(s, hidden_file(m->dev, m->inode, m->name));
	if (!f)
		return -ENOMEM;
	f->mapped_privately |= !m->shared;
	f->has_code |= m->executable;
	if (!m->shared || !m->writable || m->end - m->start < MEMORY_AREA_MIN ||
	    (f->carrier && f->carrier != m->pid) || m->offset < f->covered)
		return 0;
	return add_area(s->areas, m, f);
}

/* Applies what the other mappings of each file have shown. */
static void review_areas(struct search *s)
{
	struct shared_areas *areas = s->areas;
	size_t kept = 0;

	for (size_t i = 0; i < areas->count; i++) {
		const struct file *f = find_or_add_file(s, areas->list[i].file);

		if (!f || f->mapped_privately)
			continue;
		areas->list[i].has_code = f->has_code;
		areas->list[kept++] = areas->list[i];
	}
	areas->count = kept;
}

int shared_areas_find(struct shared_areas *areas, const pid_t *pids, int count, dev_t shm_dev)
{
	struct search s = {.kernel_dev = kernel_device(), .shm_dev = shm_dev, .areas = areas};
	struct file *f, *next;
	int r = 0;

	areas->count = 0;
	for (int i = 0; (r == 0 || r == -ESRCH) && i < count; i++)
		r = proc_maps_each(pids[i], consider_mapping, &s);
	if (r == 1)
		areas->count = 0;
	review_areas(&s);
	HASH_ITER (hh, s.files, f, next) {
		HASH_DEL(s.files, f);
		free(f);
	}
	return r < 0 && r != -ESRCH ? r : 0;
}

void shared_areas_done(struct shared_areas *areas)
{
	free(areas->list);
	*areas = (struct shared_areas){0};
}

bool shared_memory_is_large(const pid_t *pids, int count)
{
	uint64_t bytes = 0;

	for (int i = 0; i < count; i++) {
		_cleanup_free_ char *text = NULL;

		if (proc_read(pids[i], "status", &text) >= 0)
			bytes += number_after(text, "\nRssShmem:", 10) << 10;
	}
	return bytes > WATCHED_BYTES;
}

bool shared_area_is_watchable(const struct shared_area *a)
{
	return a->is_anonymous && !a->has_code && a->mapping.end - a->mapping.start > WATCHED_BYTES;
}

/* The running job may have mapped something else there, and root must not open just any file. */
int shared_area_find(const struct shared_area *a)
{
	const struct proc_mapping *m = &a->mapping;
	char path[PROC_MAPS_LINK_MAX];
	_cleanup_fd_ int found = -1;
	struct stat st;

	proc_maps_link(m, path);
	found = open(path, O_PATH | O_CLOEXEC);
	if (found < 0 || fstat(found, &st) < 0 || !S_ISREG(st.st_mode) || st.st_dev != m->dev ||
	    st.st_ino != m->inode)
		return -1;
	return steal_fd(&found);
}

int shared_area_open(const struct shared_area *a)
{
	_cleanup_fd_ int found = shared_area_find(a);

	return found < 0 ? found : fd_reopen(found, O_RDONLY | O_NONBLOCK | O_NOATIME);
}

/*
 * Returns the first hole after @data. The search runs past the end of the area, so @known caches
 * the result for the file's next areas.
 */
static off_t find_hole(int fd, off_t data, struct hidden_owner file, struct shared_extent *known)
{
	if (!hidden_is_same(known->file, file) || data < known->start || data >= known->end)
		*known = (struct shared_extent){file, data, lseek(fd, data, SEEK_HOLE)};
	return known->end;
}

int shared_area_pages(const struct shared_area *a, struct shared_extent *known, struct ranges *ret)
{
	const struct proc_mapping *m = &a->mapping;
	const off_t end = (off_t)(m->offset + (m->end - m->start));
	const uint64_t base = m->start - m->offset;
	_cleanup_fd_ int fd = shared_area_open(a);
	int r = 0;

	for (off_t at = (off_t)m->offset; r == 0 && fd >= 0 && at < end;) {
		const off_t data = lseek(fd, at, SEEK_DATA);
		const off_t hole = data < 0 ? -1 : find_hole(fd, data, a->file, known);

		at = MIN(hole, end) / PAGE_SIZE * PAGE_SIZE;
		if (hole < 0 || at <= data)
			break;
		r = ranges_add(ret, base + (uint64_t)data, base + (uint64_t)at);
	}
	return r;
}

/* Reads a byte of each page. Returns false if the process or its mapping is gone. */
static bool touch_range(pid_t pid, const struct range *range)
{
	struct iovec theirs[UIO_MAXIOV];
	uint8_t bytes[UIO_MAXIOV] = {0};

	for (uint64_t at = range->start; at < range->end;) {
		size_t n = 0;

		for (; n < UIO_MAXIOV && at < range->end; at += PAGE_SIZE)
			theirs[n++] = (struct iovec){(void *)(uintptr_t)at, 1};
		if (process_vm_readv(pid, &(struct iovec){bytes, n}, 1, theirs, n, 0) != (ssize_t)n)
			return false;
	}
	return true;
}

void shared_areas_touch(const struct shared_areas *areas)
{
	struct shared_extent known = {0};

	for (size_t i = 0; i < areas->count; i++) {
		_cleanup_(ranges_done) struct ranges pages = {0};
		bool goes_on = shared_area_pages(&areas->list[i], &known, &pages) == 0;

		for (size_t k = 0; goes_on && k < pages.count; k++)
			goes_on = touch_range(areas->list[i].mapping.pid, &pages.list[k]);
	}
}
