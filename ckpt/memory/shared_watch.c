/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Watches anonymous shared memory with a userfaultfd of each process; see shared_watch.h.
 *
 * The kernel holds a process in fork(), mremap(), munmap() and madvise() until its event is read,
 * so a thread waits for events. There is no lock: the userfaultfds and @is_intact belong to that
 * thread while it exists, and each scan joins it first.
 */
#include "ckpt/memory/shared_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <linux/userfaultfd.h>

#include "ckpt/memory/parallel.h"
#include "ckpt/memory/shared_memory.h"
#include "ckpt/process/pagemap.h"
#include "ckpt/process/snapshot.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define PROCESSES_MAX 32u
#define FILES_MAX 16u
#define MAPPINGS_MAX 16u /* of one file; scanning more would take as long as hashing it */
#define EVENTS_MAX 8u    /* in one round; each fork() copies the protected page tables */
#define REGIONS 1024
#define UFFD_NAME "anon_inode:[userfaultfd]"

struct file {
	struct hidden_owner id;
	uint64_t bytes;
	struct proc_mapping mappings[MAPPINGS_MAX]; /* each covers the whole file */
	size_t count, count_max;
	struct ranges unchanged;
};

struct shared_watch {
	pid_t pids[PROCESSES_MAX];
	int uffds[PROCESSES_MAX];
	size_t process_count;
	struct file files[FILES_MAX];
	size_t file_count;
	bool is_intact; /* @files have been protected, and no event has come since */
	atomic_bool has_ended;
	pthread_t thread;
	int stop_fd; /* ends the thread; -1 if there is none */
};

int shared_watch_new(struct shared_watch **ret)
{
	struct shared_watch *w = calloc(1, sizeof(*w));

	if (!w)
		return -ENOMEM;
	w->stop_fd = -1;
	*ret = w;
	return 0;
}

/* Closing a userfaultfd removes the protection, and releases all who wait with an event. */
static void end_watch(struct shared_watch *w)
{
	w->has_ended = true;
	for (size_t i = 0; i < w->process_count; i++)
		w->uffds[i] = fd_close(w->uffds[i]);
}

static void forget_files(struct shared_watch *w)
{
	while (w->file_count)
		ranges_done(&w->files[--w->file_count].unchanged);
}

struct shared_watch *shared_watch_free(struct shared_watch *w)
{
	if (!w)
		return NULL;
	shared_watch_hold(w);
	end_watch(w);
	forget_files(w);
	free(w);
	return NULL;
}

/* The descriptor comes from the job, and an event names a descriptor that root then closes. */
static bool is_userfaultfd(int fd)
{
	char name[sizeof(UFFD_NAME) + 1] = "";

	return readlink(fd_link(fd).s, name, sizeof(name) - 1) > 0 && strcmp(name, UFFD_NAME) == 0;
}

void shared_watch_add(struct shared_watch *w, pid_t pid, int uffd)
{
	struct uffdio_api api = {.api = UFFD_API,
				 .features = UFFD_FEATURE_WP_ASYNC |
					     UFFD_FEATURE_WP_HUGETLBFS_SHMEM |
					     UFFD_FEATURE_EVENT_FORK | UFFD_FEATURE_EVENT_REMAP |
					     UFFD_FEATURE_EVENT_REMOVE | UFFD_FEATURE_EVENT_UNMAP};

	if (w->stop_fd >= 0 || w->process_count == PROCESSES_MAX || !is_userfaultfd(uffd) ||
	    ioctl(uffd, UFFDIO_API, &api) < 0) {
		fd_close(uffd);
		return;
	}
	w->pids[w->process_count] = pid;
	w->uffds[w->process_count++] = uffd;
}

bool shared_watch_is_on(const struct shared_watch *w)
{
	return w->process_count && !w->has_ended;
}

int shared_watch_uffd(const struct shared_watch *w, pid_t pid)
{
	for (size_t i = 0; i < w->process_count; i++)
		if (w->pids[i] == pid)
			return w->uffds[i];
	return -1;
}

int shared_watch_mappings(const struct shared_watch *w, pid_t pid, struct ranges *ret)
{
	for (size_t i = 0; !w->has_ended && i < w->file_count; i++) {
		for (size_t k = 0; k < w->files[i].count; k++) {
			const struct proc_mapping *m = &w->files[i].mappings[k];

			if (m->pid == pid && ARRAY_APPEND(ret->list, ret->size, ret->count,
							  (struct range){m->start, m->end}) < 0)
				return -ENOMEM;
		}
	}
	return 0;
}

/* ------------------------------------------------------------------ events */

/* A child inherits the protection, with a userfaultfd of its own. */
static void discard_event(int uffd)
{
	struct uffd_msg m;

	if (read(uffd, &m, sizeof(m)) > 0 && m.event == UFFD_EVENT_FORK)
		fd_close((int)m.arg.fork.ufd);
}

static void *await_events(void *arg)
{
	struct shared_watch *w = arg;
	struct pollfd p[1 + PROCESSES_MAX] = {{w->stop_fd, POLLIN, 0}};

	for (size_t i = 0; i < w->process_count; i++)
		p[1 + i] = (struct pollfd){w->uffds[i], POLLIN, 0};
	for (unsigned int n = 0; n < EVENTS_MAX; n++) {
		if (TEMP_FAILURE_RETRY(poll(p, 1 + w->process_count, -1)) == 1 && p[0].revents)
			return NULL;
		w->is_intact = false;
		for (size_t i = 0; i < w->process_count; i++)
			discard_event(w->uffds[i]);
	}
	end_watch(w);
	return NULL;
}

static bool start_thread(struct shared_watch *w)
{
	w->stop_fd = eventfd(0, EFD_CLOEXEC);
	if (w->stop_fd >= 0 && pthread_create(&w->thread, NULL, await_events, w) != 0)
		w->stop_fd = fd_close(w->stop_fd);
	return w->stop_fd >= 0;
}

static int find_mapped_file(const struct proc_mapping *m)
{
	return shared_area_find(&(struct shared_area){.mapping = *m});
}

/*
 * A mapping can grow in place, and remap_file_pages() can turn the new part into a further mapping.
 * Neither raises an event, but the latter sets the file's access time, which the job cannot see.
 */
static bool clear_access_time(const struct file *f)
{
	_cleanup_fd_ int fd = find_mapped_file(&f->mappings[0]);
	const struct timespec times[] = {{0}, {.tv_nsec = UTIME_OMIT}};

	return fd >= 0 && utimensat(AT_FDCWD, fd_link(fd).s, times, 0) == 0;
}

static bool may_have_new_mapping(const struct file *f)
{
	_cleanup_fd_ int fd = find_mapped_file(&f->mappings[0]);
	struct stat st;

	return fd < 0 || fstat(fd, &st) < 0 || st.st_atime;
}

/* The last scan would be too late for the access times, because criu maps the files too. */
void shared_watch_hold(struct shared_watch *w)
{
	if (w->stop_fd < 0)
		return;
	(void)eventfd_write(w->stop_fd, 1);
	pthread_join(w->thread, NULL);
	w->stop_fd = fd_close(w->stop_fd);
	for (size_t i = 0; i < w->file_count; i++)
		if (may_have_new_mapping(&w->files[i]))
			w->is_intact = false;
}

/* ------------------------------------------------------------------ beginning */

static struct file *find_file(struct shared_watch *w, struct hidden_owner id)
{
	for (size_t i = 0; i < w->file_count; i++)
		if (hidden_is_same(w->files[i].id, id))
			return &w->files[i];
	return NULL;
}

/* Protection fills the page tables even for holes, so a sparse file may have fewer mappings. */
static void add_file(struct shared_watch *w, const struct shared_area *a)
{
	_cleanup_fd_ int fd = shared_area_find(a);
	struct file f = {.id = a->file};
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0 || !st.st_size || find_file(w, f.id))
		return;
	f.bytes = roundup((uint64_t)st.st_size, PAGE_SIZE);
	f.count_max = MAPPINGS_MAX * MIN((uint64_t)st.st_blocks * DEV_BSIZE, f.bytes) / f.bytes;
	w->files[w->file_count++] = f;
}

struct search {
	struct shared_watch *watch;
	bool has_mappings;
};

/* Gives up a file that has a mapping which cannot be watched. */
static int add_mapping(void *arg, const struct proc_mapping *m)
{
	struct search *s = arg;
	struct shared_watch *w = s->watch;
	struct file *f = find_file(w, hidden_file(m->dev, m->inode, m->name));

	s->has_mappings = true;
	if (!f)
		return 0;
	if (f->count == f->count_max || m->offset || m->end - m->start != f->bytes ||
	    shared_watch_uffd(w, m->pid) < 0) {
		*f = w->files[--w->file_count];
		return 0;
	}
	f->mappings[f->count] = *m;
	f->mappings[f->count++].name = NULL;
	return 0;
}

/* A job can give a memfd of its own the name of anonymous memory. */
static bool may_have_descriptor(pid_t pid)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, 1);
	struct job_process *p = NULL;

	if (!snapshot_next_process(s, &p) || process_list(p, HOLDS_DESCRIPTOR) < 0)
		return true;
	for (struct holding *h = NULL; process_next(p, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, SHARED_RESTORED_NAME))
			return true;
	return snapshot_error(s) < 0;
}

static bool protect(int uffd, uint64_t start, uint64_t end)
{
	struct uffdio_writeprotect wp = {{start, end - start}, UFFDIO_WRITEPROTECT_MODE_WP};

	return ioctl(uffd, UFFDIO_WRITEPROTECT, &wp) == 0;
}

static bool register_mapping(const struct shared_watch *w, const struct proc_mapping *m)
{
	struct uffdio_register all = {.range = {m->start, m->end - m->start},
				      .mode = UFFDIO_REGISTER_MODE_WP};
	const int uffd = shared_watch_uffd(w, m->pid);

	return ioctl(uffd, UFFDIO_REGISTER, &all) == 0 && protect(uffd, m->start, m->end);
}

static bool begin_watch(struct shared_watch *w, const struct shared_areas *areas, const pid_t *pids,
			int count)
{
	for (size_t i = 0; i < areas->count && w->file_count < FILES_MAX; i++)
		if (shared_area_is_watchable(&areas->list[i]))
			add_file(w, &areas->list[i]);
	for (int i = 0; i < count; i++) {
		struct search s = {.watch = w};

		/* A process whose first thread has ended shows no mappings, but has them. */
		if (proc_maps_each(pids[i], add_mapping, &s) < 0 || !s.has_mappings ||
		    may_have_descriptor(pids[i]))
			return false;
	}
	for (size_t i = 0; i < w->file_count; i++) {
		if (!clear_access_time(&w->files[i]))
			return false;
		for (size_t k = 0; k < w->files[i].count; k++)
			if (!register_mapping(w, &w->files[i].mappings[k]))
				return false;
	}
	return w->file_count;
}

/* ------------------------------------------------------------------ scans */

/*
 * Finds the offsets that are still protected. It does not ask for the written ones, because the
 * kernel forgets a write when it swaps the page out. A protected page leaves a marker instead.
 */
static bool find_protected(const struct proc_mapping *m, struct ranges *ret, bool *ret_has_guards)
{
	_cleanup_fd_ int pagemap = proc_open(m->pid, "pagemap");
	struct page_region regions[REGIONS];
	struct pm_scan_arg scan = {
		.size = sizeof(scan),
		.flags = PM_SCAN_CHECK_WPASYNC,
		.end = m->end,
		.vec = (uintptr_t)regions,
		.vec_len = REGIONS,
		.category_anyof_mask = PAGE_IS_PRESENT | PAGE_IS_SWAPPED,
		.return_mask = PAGE_IS_WRITTEN | GUARD_PAGES,
	};

	for (scan.start = m->start; scan.start < m->end; scan.start = scan.walk_end) {
		int n = pagemap_scan(pagemap, &scan);

		if (n < 0 &&
		    errno == EINVAL) { /* this kernel has no guard pages in shared memory */
			scan.return_mask = PAGE_IS_WRITTEN;
			n = pagemap_scan(pagemap, &scan);
		}
		if (n < 0 || scan.walk_end <= scan.start)
			return false;
		for (int i = 0; i < n; i++) {
			if (regions[i].categories & GUARD_PAGES)
				*ret_has_guards = true;
			if (!regions[i].categories && ranges_add(ret, regions[i].start - m->start,
								 regions[i].end - m->start) < 0)
				return false;
		}
	}
	return true;
}

struct scan {
	const struct proc_mapping *mapping;
	int uffd; /* protects the written pages again; -1 in the last scan */
	struct ranges written;
	bool has_guards, is_complete;
};

/* An exit and an execve() raise no event, but fail the checks here. */
static void scan_mapping(void *scans, size_t index)
{
	struct scan *s = (struct scan *)scans + index;
	const struct proc_mapping *m = s->mapping;
	_cleanup_(ranges_done) struct ranges kept = {0};
	_cleanup_fd_ int same = find_mapped_file(m);

	if (same < 0 || !find_protected(m, &kept, &s->has_guards) ||
	    ranges_add(&s->written, 0, m->end - m->start) < 0 ||
	    ranges_remove(&s->written, &kept) < 0)
		return;
	for (size_t i = 0; s->uffd >= 0 && i < s->written.count; i++)
		if (!protect(s->uffd, m->start + s->written.list[i].start,
			     m->start + s->written.list[i].end))
			return;
	s->is_complete = true;
}

static bool scan_file(const struct shared_watch *w, struct file *f, struct hidden_list *hidden)
{
	struct scan scans[MAPPINGS_MAX] = {0};
	bool ok;

	for (size_t k = 0; k < f->count; k++) {
		scans[k].mapping = &f->mappings[k];
		scans[k].uffd = hidden ? -1 : shared_watch_uffd(w, f->mappings[k].pid);
	}
	parallel_each(f->count, scan_mapping, scans);
	f->unchanged.count = 0;
	ok = f->count && ranges_add(&f->unchanged, 0, f->bytes) == 0;
	for (size_t k = 0; k < f->count; k++) {
		const struct proc_mapping *m = &f->mappings[k];

		ok = ok && scans[k].is_complete &&
		     ranges_remove(&f->unchanged, &scans[k].written) == 0;
		if (ok && hidden && !scans[k].has_guards)
			ok = hidden_add(hidden, hidden_process(m->pid), m->start, m->end) == 0;
		ranges_done(&scans[k].written);
	}
	return ok;
}

/* @hidden is NULL except in the last scan. */
static bool scan_files(struct shared_watch *w, struct hidden_list *hidden)
{
	for (size_t i = 0; i < w->file_count; i++)
		if (!scan_file(w, &w->files[i], hidden))
			return false;
	return true;
}

static bool scan_or_begin(struct shared_watch *w, const pid_t *pids, int count)
{
	_cleanup_(shared_areas_done) struct shared_areas areas = {0};

	/* A job with an AIO ring has no areas. The kernel may write its pages despite the pause. */
	if (shared_areas_find(&areas, pids, count, 0) < 0 || !areas.count)
		return false;
	if (w->is_intact && scan_files(w, NULL))
		return true;
	forget_files(w);
	w->is_intact = begin_watch(w, &areas, pids, count);
	return w->is_intact;
}

void shared_watch_scan(struct shared_watch *w, const pid_t *pids, int count)
{
	shared_watch_hold(w);
	if (!shared_watch_is_on(w) || !scan_or_begin(w, pids, count) || !start_thread(w))
		end_watch(w);
}

/* Keeps the userfaultfds even after a failure, because closing them walks the page tables. */
void shared_watch_scan_last(struct shared_watch *w, struct hidden_list *hidden)
{
	shared_watch_hold(w);
	if (w->has_ended || !w->is_intact || !scan_files(w, hidden))
		w->has_ended = true;
}

struct ranges shared_watch_take_unchanged(struct shared_watch *w, struct hidden_owner file)
{
	struct file *f = find_file(w, file);
	struct ranges taken = {0};

	if (f && !w->has_ended) {
		taken = f->unchanged;
		f->unchanged = (struct ranges){0};
	}
	return taken;
}
