/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks mosix-mfs for a process's locks, by an ioctl on a copy of the process's descriptor. See
 * remote_locks.h.
 */
#include "ckpt/locks/remote_locks.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/vfs.h>

#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/mfs/ioctl.h"
#include "common/system/proc.h"

#define FUSE_MAGIC 0x65735546

/*
 * Gets the locks that are held through descriptor @fd of @pid. Returns a copy of the descriptor, or
 * -1 if there are no locks.
 */
static int query_locks(struct remote_locks *l, pid_t pid, int fd, struct mfs_locks *ret)
{
	_cleanup_fd_ int copy = -1;
	struct statfs fs;

	if (l->mfs_has_none)
		return -1;
	copy = tasks_copy_fd(pid, fd);
	if (copy < 0 || fstatfs(copy, &fs) < 0 || fs.f_type != FUSE_MAGIC ||
	    file_reader_ioctl(copy, MFS_IOC_LOCKS, ret) < 0)
		return -1;
	l->mfs_has_none = !ret->files;
	return ret->flock || ret->count ? steal_fd(&copy) : -1;
}

/* True if the lock at @index is an open file description lock. */
static bool is_ofd(int copy, uint32_t index)
{
	struct flock fl = {.l_type = F_WRLCK,
			   .l_whence = SEEK_SET,
			   .l_start = MFS_LOCK_PROBE + index,
			   .l_len = 1};

	return fcntl(copy, F_OFD_GETLK, &fl) == 0 && fl.l_type == F_UNLCK;
}

struct sorting {
	pid_t pid;
	int copy;
	const struct mfs_locks *locks;
	struct descriptor_locks *result;
};

static int sort_record_locks(void *arg)
{
	const struct sorting *s = arg;
	struct descriptor_locks *d = s->result;

	for (uint32_t i = 0; i < d->count; i++) {
		const struct mfs_record_lock *k = &s->locks->list[i];

		d->list[i] = *k;
		if (is_ofd(s->copy, i))
			d->kinds[i] = LOCK_KIND_OFD;
		else if (k->pid == (uint32_t)s->pid)
			d->kinds[i] = LOCK_KIND_POSIX;
		else if (k->type == F_WRLCK && (!k->pid || kill((pid_t)k->pid, 0) < 0))
			d->incomplete = true;
		d->held |= d->kinds[i];
		if (k->type == F_WRLCK)
			d->exclusive |= d->kinds[i];
	}
	return 0;
}

void remote_locks_get(struct remote_locks *l, pid_t pid, int fd, struct descriptor_locks *ret)
{
	struct mfs_locks locks;
	_cleanup_fd_ int copy = query_locks(l, pid, fd, &locks);

	if (copy < 0)
		return;
	ret->remote = true;
	ret->flock = locks.flock;
	ret->held = locks.flock ? LOCK_KIND_FLOCK : 0;
	ret->exclusive = locks.flock == LOCK_EX ? LOCK_KIND_FLOCK : 0;
	ret->incomplete = locks.count > MFS_LOCKS_MAX;
	ret->count = ret->incomplete ? 0 : locks.count;
	/* mosix-mfs answers only root's probes. */
	if (file_reader_as_root(sort_record_locks, &(struct sorting){pid, copy, &locks, ret}) < 0)
		ret->incomplete = true;
}

bool remote_locks_can_offer(pid_t pid, int fd)
{
	_cleanup_fd_ int copy = tasks_copy_fd(pid, fd);
	struct mfs_offer o = {.lock = MFS_OFFER_NOTHING};

	return copy >= 0 && file_reader_ioctl(copy, MFS_IOC_OFFER, &o) == 0;
}

struct lock_visitor {
	pid_t pid, inner;
	int (*fn)(void *arg, const Image__FileLock *lock);
	void *arg;
};

static int report_lock(const struct lock_visitor *e, int fd, uint32_t kind,
		       const struct mfs_record_lock *r)
{
	Image__FileLock m = IMAGE__FILE_LOCK__INIT;

	m.has_flag = m.has_type = m.has_pid = m.has_fd = m.has_start = m.has_len = true;
	m.flag = kind;
	m.type = r->type;
	m.pid = e->inner;
	m.fd = fd;
	m.start = (int64_t)r->start;
	m.len = (int64_t)r->len;
	return e->fn(e->arg, &m);
}

static int report_file_locks(const struct lock_visitor *e, int fd, int copy,
			     const struct mfs_locks *l)
{
	const struct mfs_record_lock whole = {.type = l->flock == LOCK_EX ? F_WRLCK : F_RDLCK};
	int r = 0;

	if (l->count > MFS_LOCKS_MAX)
		return -E2BIG;
	if (l->flock)
		r = report_lock(e, fd, LOCK_KIND_FLOCK, &whole);
	for (uint32_t i = 0; r == 0 && i < l->count; i++) {
		const struct mfs_record_lock *k = &l->list[i];

		if (is_ofd(copy, i))
			r = report_lock(e, fd, LOCK_KIND_OFD, k);
		else if (k->pid == (uint32_t)e->pid)
			r = report_lock(e, fd, LOCK_KIND_POSIX, k);
	}
	return r;
}

static int report_process(struct remote_locks *l, struct job_process *p, struct lock_visitor each)
{
	struct mfs_locks locks;
	int r = process_list(p, HOLDS_DESCRIPTOR);

	if (r == 0)
		r = process_inner_pid(p, &each.inner);
	for (struct holding *h = NULL; r == 0 && process_next(p, HOLDS_DESCRIPTOR, &h);) {
		_cleanup_fd_ int copy = query_locks(l, h->pid, h->number, &locks);

		if (copy >= 0)
			r = report_file_locks(&each, h->number, copy, &locks);
	}
	return r == -ESRCH ? 0 : r;
}

int remote_locks_each(struct snapshot *s, int (*fn)(void *arg, const Image__FileLock *lock),
		      void *arg)
{
	struct remote_locks l = {0};
	int r = 0;

	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(s, &p);)
		r = report_process(&l, p, (struct lock_visitor){process_pid(p), 0, fn, arg});
	return r ? r : snapshot_error(s);
}
