/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the restored processes take their POSIX locks once more. criu takes them before it maps
 * files, and then closes the descriptors of the mappings. That ends all of a process's locks on a
 * mapped file, such as SQLite's. The old copy, or a loan, keeps others out meanwhile.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "ckpt/state/remote_locks.h"
#include "ckpt/worker/destination.h"
#include "common/array.h"
#include "common/cleanup.h"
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
};

/* Locks that have become markers are joined later (ckpt/state/lock_handover.h). */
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

static int inject_lock(pid_t pid, struct posix_lock l)
{
	struct injection in;
	uint64_t at;
	int r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), e;

	if (r < 0)
		return r == -ENOTSUP ? 0 : r; /* a 32-bit process has only what criu has left it */
	at = inject_find_room(&in, pid, sizeof(l.range));
	r = at ? inject_swap(pid, at, &l.range, sizeof(l.range)) : -EFAULT;
	if (r == 0) {
		r = (int)inject_call(&in, SYS_fcntl, l.fd, F_SETLK, (long)at, 0);
		e = inject_swap(pid, at, &l.range, sizeof(l.range));
		r = r < 0 ? r : e;
	}
	e = inject_end(&in);
	return r < 0 ? r : e;
}

static int inject_all(void *arg)
{
	const struct posix_locks *all = arg;
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(all->cgroup, &pids);
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && i < count; i++) {
		pid_t inner;

		r = proc_ns_pid(pids[i], &inner);
		for (size_t k = 0; r == 0 && k < all->count; k++)
			if (all->list[k].inner == inner)
				r = inject_lock(pids[i], all->list[k]);
	}
	return r;
}

int destination_retake_locks(struct destination *d)
{
	struct posix_locks all = {.cgroup = d->w->cgroup};
	int r = image_edit(d->images_fd, "filelocks.img", IMAGE_MAGIC_FILE_LOCKS,
			   &image__file_lock__descriptor, note_lock, &all);

	if (r == -ENOENT)
		return 0;
	if (r == 0 && all.count)
		r = thread_stops_call(all.cgroup, WORKER_FREEZE_MS, inject_all, &all);
	free(all.list);
	return r;
}
