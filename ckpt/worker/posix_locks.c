/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the restored processes take their POSIX locks once more. criu takes them before it maps
 * files, and then closes the descriptors of the mappings. That ends all of a process's locks on a
 * mapped file, such as SQLite's. The old copy, or a loan, keeps others out meanwhile.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/locks/remote_locks.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/thread_stop.h"
#include "ckpt/worker/destination.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/system/proc.h"

struct posix_lock {
	pid_t inner;
	int fd;
	struct flock range;
};

struct posix_locks {
	const char *cgroup;
	struct posix_lock *list;
	size_t count, size;
	int64_t deadline_ms; /* a job can hold any number of locks */
	bool lost;           /* a process could not take one again */
};

/* Locks that have become markers are joined later (ckpt/locks/lock_handover.h). */
static int note_lock(ProtobufCMessage *m, void *arg)
{
	const Image__FileLock *l = (Image__FileLock *)m;
	const struct posix_lock lock = {
		l->pid, l->fd, {.l_type = (short)l->type, .l_start = l->start, .l_len = l->len}};
	struct posix_locks *all = arg;

	if (l->flag != LOCK_KIND_POSIX ||
	    (l->start >= MFS_LOCK_MARKER && l->start < MFS_LOCK_MARKER + MFS_LOCK_MARKERS))
		return 0;
	return ARRAY_APPEND(all->list, all->size, all->count, lock);
}

static int inject_lock(struct injection *in, uint64_t at, struct posix_lock l)
{
	int r = inject_swap(in->tid, at, &l.range, sizeof(l.range)), e;

	if (r < 0)
		return r;
	r = (int)inject_call(in, SYS_fcntl, l.fd, F_SETLK, (long)at, 0);
	e = inject_swap(in->tid, at, &l.range, sizeof(l.range));
	return r < 0 ? r : e;
}

static bool maps_inode(struct job_process *p, uint64_t inode)
{
	for (struct holding *h = NULL; process_next(p, HOLDS_MAPPING, &h);)
		if (h->mapping->inode == inode)
			return true;
	return false;
}

/* For a process that takes no injected calls: notes whether one of its @count locks has ended. */
static int note_lost(struct posix_locks *all, struct job_process *p, const struct posix_lock *l,
		     size_t count)
{
	for (size_t i = 0; !all->lost && i < count; i++) {
		struct holding *h = process_find(p, HOLDS_DESCRIPTOR, (uint64_t)l[i].fd);
		struct statx st;

		if (i && l[i].fd == l[i - 1].fd)
			continue;
		if (clock_ms() > all->deadline_ms)
			return -ETIMEDOUT;
		if (!h || !holding_stat(h, &st))
			return h ? -errno : -ENOENT;
		all->lost = maps_inode(p, st.stx_ino);
	}
	return process_list(p, HOLDS_MAPPING);
}

static int retake(struct posix_locks *all, struct job_process *p, const struct posix_lock *l,
		  size_t count)
{
	const pid_t pid = process_pid(p);
	struct injection in;
	uint64_t at;
	int r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), e;

	if (r < 0)
		return r == -ENOTSUP ? note_lost(all, p, l, count) : r;
	at = inject_find_room(&in, pid, sizeof(l->range));
	r = at ? 0 : -EFAULT;
	for (size_t i = 0; r == 0 && i < count; i++)
		r = clock_ms() > all->deadline_ms ? -ETIMEDOUT : inject_lock(&in, at, l[i]);
	e = inject_end(&in);
	return r < 0 ? r : e;
}

static int by_holder(const void *a, const void *b)
{
	const struct posix_lock *x = a, *y = b;

	if (x->inner != y->inner)
		return x->inner < y->inner ? -1 : 1;
	return (x->fd > y->fd) - (x->fd < y->fd);
}

/* Returns the index of the first lock in the sorted list whose holder is not below @inner. */
static size_t first_lock_from(const struct posix_locks *all, pid_t inner)
{
	size_t low = 0, high = all->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (all->list[middle].inner < inner)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static int retake_all(void *arg)
{
	struct posix_locks *all = arg;
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(all->cgroup);
	int r = snapshot_error(s);

	qsort(all->list, all->count, sizeof(*all->list), by_holder);
	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(s, &p);) {
		size_t first, end;
		pid_t inner;

		r = process_inner_pid(p, &inner);
		if (r < 0)
			break;
		first = first_lock_from(all, inner);
		end = first_lock_from(all, inner + 1);
		if (end > first)
			r = retake(all, p, &all->list[first], end - first);
	}
	return r;
}

int destination_retake_locks(struct destination *d)
{
	struct posix_locks all = {.cgroup = d->w->cgroup,
				  .deadline_ms = clock_ms() + WORKER_STALL_MS};
	int r = image_edit(d->images_fd, "filelocks.img", IMAGE_MAGIC_FILE_LOCKS,
			   &image__file_lock__descriptor, note_lock, &all);

	if (r == -ENOENT)
		return 0;
	if (r == 0 && all.count)
		r = thread_stops_call(all.cgroup, WORKER_FREEZE_MS, retake_all, &all);
	free(all.list);
	if (r < 0)
		return err_sys(&d->err, r, "Cannot give the job its file locks");
	if (all.lost && !d->checkpoint)
		return err_set(&d->err, -ENOTSUP,
			       "the job would lose a POSIX lock on a mapped file, because a 32-bit "
			       "process holds it");
	if (all.lost)
		(void)worker_warn(d->w,
				  "A 32-bit process has lost its POSIX locks on a file that it "
				  "has mapped.");
	return 0;
}
