/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Offers write locks at the source of a move, and joins them at the destination. */
#include "ckpt/state/lock_handover.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/process/tasks.h"
#include "ckpt/state/descriptor_locks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define SERVER_MS 10000

/* ------------------------------------------------------------------ the source */

static int offer_local(int *connection, int fd, struct mfs_ticket *ret)
{
	ssize_t r;

	if (*connection < 0)
		*connection = unix_connect(MFS_LOCKS_SOCK);
	r = *connection < 0 ? *connection : unix_send_fd(*connection, "", 1, fd, 0);
	if (r >= 0)
		r = fd_wait(*connection, POLLIN, SERVER_MS);
	return r < 0 ? (int)r : fd_read_full(*connection, ret, sizeof(*ret));
}

static int offer_remote(int fd, const struct descriptor_locks *l, enum lock_kind kind,
			struct mfs_ticket *ret)
{
	struct mfs_offer o = {.lock = MFS_OFFER_FLOCK};

	for (uint32_t i = 0; i < l->count; i++)
		if (l->kinds[i] == kind)
			o.lock = i;
	if (ioctl(fd, MFS_IOC_OFFER, &o) < 0)
		return -errno;
	*ret = o.ticket;
	return 0;
}

static int add_offer(Worker__Extra *extra, pid_t inner, int fd, const struct descriptor_locks *l,
		     enum lock_kind kind, const struct mfs_ticket *ticket)
{
	Worker__LockOffer *o;

	if (ARRAY_RESERVE(extra->lock_offers, ARRAY_NO_CAPACITY, extra->n_lock_offers + 1) < 0)
		return -ENOMEM;
	o = malloc(sizeof(*o));
	if (!o)
		return -ENOMEM;
	worker__lock_offer__init(o);
	extra->lock_offers[extra->n_lock_offers++] = o;
	o->has_pid = o->has_fd = o->has_kind = true;
	o->pid = inner;
	o->fd = fd;
	o->kind = kind;
	if (!ticket)
		return 0;
	o->has_flock = o->has_ticket = true;
	o->flock = kind == LOCK_KIND_FLOCK ? l->flock : 0;
	o->ticket = (ProtobufCBinaryData){sizeof(*ticket), malloc(sizeof(ticket->bytes))};
	o->ranges = calloc(3 * l->count + 1, sizeof(*o->ranges));
	if (!o->ticket.data || !o->ranges)
		return -ENOMEM;
	memcpy(o->ticket.data, ticket, sizeof(*ticket));
	for (uint32_t i = 0; i < l->count; i++) {
		if (l->kinds[i] != kind)
			continue;
		o->ranges[o->n_ranges++] = l->list[i].type;
		o->ranges[o->n_ranges++] = l->list[i].start;
		o->ranges[o->n_ranges++] = l->list[i].len;
	}
	return 0;
}

struct holder {
	pid_t pid;
	int fd;
	enum lock_kind kind;
};

struct offering {
	Worker__Extra *extra;
	int *connection;
	struct holder *holders; /* whose locks are on offer */
	size_t count, size;
};

/* True if the locks are on offer already, through another descriptor of the same open file. */
static bool is_offered(const struct offering *o, struct holder h)
{
	for (size_t i = 0; i < o->count; i++) {
		const struct holder *k = &o->holders[i];

		if (k->kind == h.kind && (h.kind != LOCK_KIND_POSIX || k->pid == h.pid) &&
		    syscall(SYS_kcmp, k->pid, h.pid, KCMP_FILE, k->fd, h.fd) == 0)
			return true;
	}
	return false;
}

static int offer_descriptor(struct offering *o, pid_t pid, int fd, const struct descriptor_locks *l)
{
	_cleanup_fd_ int copy = tasks_copy_fd(pid, fd);
	struct mfs_ticket ticket;
	pid_t inner = 0;
	int r = copy < 0 ? copy : proc_ns_pid(pid, &inner);

	if (r == 0 && l->incomplete)
		r = -ENOLCK;
	for (unsigned int kind = 1; r == 0 && kind <= LOCK_KIND_OFD; kind <<= 1) {
		const struct holder h = {pid, fd, kind};

		if (!(descriptor_locks_to_offer(l) & kind))
			continue;
		if (is_offered(o, h)) {
			r = add_offer(o->extra, inner, fd, l, kind, NULL);
			continue;
		}
		r = l->remote ? offer_remote(copy, l, kind, &ticket)
			      : offer_local(o->connection, copy, &ticket);
		if (r == 0)
			r = add_offer(o->extra, inner, fd, l, kind, &ticket);
		if (r == 0)
			r = ARRAY_APPEND(o->holders, o->size, o->count, h);
	}
	return r;
}

int lock_handover_offer(const char *cgroup, Worker__Extra *extra, int *connection)
{
	_cleanup_free_ pid_t *pids = NULL;
	struct offering o = {.extra = extra, .connection = connection};
	struct remote_locks remote = {0};
	int n = tasks_list(cgroup, &pids), r = n < 0 ? n : 0;

	for (int i = 0; r == 0 && i < n; i++) {
		_cleanup_(proc_fds_done) struct proc_fds f = {0};

		(void)proc_fds_open(&f, pids[i]);
		while (r == 0 && proc_fds_next(&f)) {
			_cleanup_free_ char *info = descriptor_info(&f);
			struct descriptor_locks l;

			if (info && descriptor_locks_get(&remote, pids[i], f.number, info, &l))
				r = offer_descriptor(&o, pids[i], f.number, &l);
		}
	}
	free(o.holders);
	return r;
}

/* ------------------------------------------------------------------ the destination */

/* A record lock becomes a marker, which tells mosix-mfs the owner (MFS_LOCK_MARKER). */
static int edit_lock(ProtobufCMessage *m, void *arg)
{
	Image__FileLock *lock = (Image__FileLock *)m;
	const Worker__Extra *extra = arg;

	for (size_t i = 0; i < extra->n_lock_offers; i++) {
		const Worker__LockOffer *o = extra->lock_offers[i];

		if (o->pid != lock->pid || o->fd != lock->fd || o->kind != lock->flag)
			continue;
		if (o->kind == LOCK_KIND_FLOCK || !o->has_ticket)
			lock->pid = 0; /* no process takes it */
		lock->start = MFS_LOCK_MARKER + (int64_t)i;
		lock->len = 1;
		return 1;
	}
	return 0;
}

int lock_handover_edit_image(int images, const Worker__Extra *extra)
{
	if (!extra->n_lock_offers)
		return 0;
	if (extra->n_lock_offers > MFS_LOCK_MARKERS)
		return -E2BIG;
	return image_edit(images, "filelocks.img", IMAGE_MAGIC_FILE_LOCKS,
			  &image__file_lock__descriptor, edit_lock, (void *)(uintptr_t)extra);
}

static int join_offer(pid_t pid, const Worker__LockOffer *o, size_t index)
{
	struct mfs_join j = {.marker = (uint32_t)index, .flock = o->flock};
	_cleanup_fd_ int copy = tasks_copy_fd(pid, o->fd);

	if (copy < 0)
		return copy;
	if (o->ticket.len != sizeof(j.ticket) || o->n_ranges % 3 || o->n_ranges > 3 * MFS_LOCKS_MAX)
		return -EBADMSG;
	memcpy(&j.ticket, o->ticket.data, sizeof(j.ticket));
	for (size_t i = 0; i < o->n_ranges; i += 3)
		j.list[j.count++] = (struct mfs_record_lock){.type = (uint32_t)o->ranges[i],
							     .start = o->ranges[i + 1],
							     .len = o->ranges[i + 2]};
	return ioctl(copy, MFS_IOC_JOIN, &j) < 0 ? -errno : 0;
}

int lock_handover_join(const char *cgroup, const Worker__Extra *extra, struct err *e)
{
	_cleanup_free_ pid_t *pids = NULL;
	size_t joined = 0;
	pid_t inner;
	int n, r;

	if (!extra->n_lock_offers)
		return 0;
	n = tasks_list(cgroup, &pids);
	for (int i = 0; i < n; i++) {
		if (proc_ns_pid(pids[i], &inner) < 0)
			continue;
		for (size_t k = 0; k < extra->n_lock_offers; k++) {
			const Worker__LockOffer *o = extra->lock_offers[k];

			if (o->pid != inner)
				continue;
			r = o->has_ticket ? join_offer(pids[i], o, k) : 0;
			if (r < 0)
				return err_sys(e, r, "cannot give process %d its lock on %s",
					       (int)inner, descriptor_name(pids[i], o->fd).s);
			joined++;
		}
	}
	if (joined != extra->n_lock_offers)
		return err_set(e, -ESRCH, "a process that holds a lock was not restored");
	return 0;
}
