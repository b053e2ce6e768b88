/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements transfers.h. A lock needs an open file, and the kernel counts an open before it asks
 * the gate. So if the gate is closed and the count shows no other open file, nobody can take the
 * lock.
 */
#include "mfsfuse/server/locks/transfers.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/number.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/quiesce.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/changes/leases.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/locks/own_opens.h"
#include "mfsfuse/server/locks/owners.h"

#define TRIES 40 /* to find a moment when nobody else has the file open */
#define PAUSE_USEC 5000
#define OPEN_USEC 100000 /* for an open() that has passed the gate to give a descriptor */
#define STATUS_MAX (1u << 20)

struct lock_transfer {
	struct lock_transfer *next;
	int fd;     /* the description through which the old copy has locked */
	int holder; /* see lock_transfer_holder() */
	int heir;   /* the offered description of an outgoing transfer, or -1 */
	int rivals; /* see lock_transfer_begin_in() */
	dev_t device;
	ino_t inode;
	pid_t guest;
	struct mfs_join locks;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list */
static pthread_cond_t ended = PTHREAD_COND_INITIALIZER;
static struct lock_transfer *transfers;

/* ------------------------------------------------------------------ the gate */

static const struct lock_transfer *find_transfer(dev_t device, ino_t inode)
{
	const struct lock_transfer *t = transfers;

	while (t && (t->device != device || t->inode != inode))
		t = t->next;
	return t;
}

static bool has_transfers(void)
{
	LOCK_SCOPE(&lock);
	return transfers != NULL;
}

/* Returns the guest that is to get the locks of @fd's file, or 0. */
static pid_t find_guest(int fd)
{
	const struct lock_transfer *t;
	struct stat st;

	if (!has_transfers() || fstat(fd, &st) < 0)
		return 0;
	LOCK_SCOPE(&lock);
	t = find_transfer(st.st_dev, st.st_ino);
	return t ? t->guest : 0;
}

static bool has_write_lock_in(const struct mfs_join *j, uint64_t start, uint64_t len)
{
	for (uint32_t i = 0; i < j->count; i++) {
		const struct mfs_record_lock *k = &j->list[i];

		if (k->type == F_WRLCK && (!len || k->start < start + len) &&
		    (!k->len || start < k->start + k->len))
			return true;
	}
	return false;
}

bool lock_transfers_cover(int fd, const struct flock *wanted)
{
	const struct lock_transfer *t;
	struct stat st;

	if (!has_transfers() || fstat(fd, &st) < 0)
		return false;
	LOCK_SCOPE(&lock);
	t = find_transfer(st.st_dev, st.st_ino);
	/* During an outgoing transfer, criu restores the read locks of the job's other processes.
	 */
	if (t && t->holder >= 0 && wanted && wanted->l_type == F_RDLCK)
		return has_write_lock_in(&t->locks, (uint64_t)wanted->l_start,
					 (uint64_t)wanted->l_len);
	return t != NULL;
}

static bool is_within_family(pid_t tid, pid_t head)
{
	while (tid > 0 && tid != head) {
		_cleanup_free_ char *status = NULL;
		char path[48];

		snprintf(path, sizeof(path), "../%d/status", (int)tid);
		if (file_read_at(server.proc, path, STATUS_MAX, &status, NULL) < 0)
			return false;
		tid = (pid_t)number_after(status, "\nPPid:\t", 10);
	}
	return tid > 0;
}

static bool must_wait(const struct gate_event *event)
{
	const pid_t guest = find_guest(event->fd);

	return guest && !is_within_family(event->tid, guest);
}

static bool wait_at_gate(const struct gate_event *event)
{
	struct stat st;

	if (fstat(event->fd, &st) < 0)
		return false;
	LOCK_SCOPE(&lock);
	while (find_transfer(st.st_dev, st.st_ino))
		pthread_cond_wait(&ended, &lock);
	return true;
}

static struct gate gate = {.needs_decision = must_wait,
			   .decide = wait_at_gate,
			   .error = EPERM,
			   .waits_for_leases = true,
			   .fan = -1};

void lock_transfers_start(void)
{
	gate_start(&gate);
}

static int close_gate(struct lock_transfer *t)
{
	LOCK_SCOPE(&lock);
	if (find_transfer(t->device, t->inode))
		return -EBUSY;
	if (!gate_watch(&gate, t->fd))
		return -EOPNOTSUPP;
	LL_PREPEND(transfers, t);
	return 0;
}

static void open_gate(struct lock_transfer *t)
{
	LOCK_SCOPE(&lock);
	gate_unwatch(&gate, t->fd);
	LL_DELETE(transfers, t);
	pthread_cond_broadcast(&ended);
}

/* ------------------------------------------------------------------ the locks */

static bool stop_rivals(const struct lock_transfer *t)
{
	const struct mfs_rivals file = {t->device, t->inode};
	bool are_stopped = false;

	usleep(OPEN_USEC);
	return send(t->rivals, &file, sizeof(file), MSG_NOSIGNAL) == sizeof(file) &&
	       fd_read_full(t->rivals, &are_stopped, sizeof(are_stopped)) == 0 && are_stopped;
}

static bool is_alone(const struct lock_transfer *t)
{
	struct mfs_fh node;

	if (t->holder >= 0)
		return lease_is_alone_shared(t->fd);
	if (!lock_offer_find_node(&t->locks.ticket, &node))
		return false;
	return t->rivals < 0 ? own_opens_are_all(t->fd, &node)
			     : own_opens_end_requests(&node) && stop_rivals(t);
}

static int close_gate_if_alone(struct lock_transfer *t)
{
	struct object_key key;
	int r;

	if (object_key(t->fd, &key) < 0)
		return -EOPNOTSUPP;
	deleg_recall_key(&key);
	r = close_gate(t);
	if (r == 0 && !is_alone(t)) {
		open_gate(t);
		r = -EBUSY;
	}
	return r;
}

static void release_locks(const struct lock_transfer *t)
{
	if (t->locks.flock)
		(void)flock(t->fd, LOCK_UN);
	else
		(void)fcntl(t->fd, F_OFD_SETLK, &(struct flock){.l_type = F_UNLCK});
}

/* Returns 0 or a negative errno: -EAGAIN while somebody else holds one of the locks. */
static int take_locks(int fd, const struct mfs_join *j)
{
	int r = 0;

	if (j->flock)
		return flock(fd, (int)j->flock | LOCK_NB) < 0 ? -errno : 0;
	for (uint32_t i = 0; i < j->count; i++) {
		const struct flock range = {.l_type = (short)j->list[i].type,
					    .l_start = (off_t)j->list[i].start,
					    .l_len = (off_t)j->list[i].len};

		if (fcntl(fd, F_OFD_SETLK, &range) < 0 && r != -EAGAIN)
			r = -errno;
	}
	return r;
}

static bool is_still_offered(const struct lock_transfer *t)
{
	_cleanup_fd_ int fd = lock_offer_copy(&t->locks.ticket);

	return fd != -ENOLCK;
}

/* ------------------------------------------------------------------ transfers */

static int transfer_new(const struct mfs_locks_request *rq, struct lock_transfer **ret)
{
	struct lock_transfer *t;

	if (rq->guest <= 1 || rq->locks.count > MFS_LOCKS_MAX)
		return -EINVAL;
	t = malloc(sizeof(*t));
	if (!t)
		return -ENOMEM;
	/* The gate would end with this program, so an upgrade must wait. */
	quiesce_enter(MFS_OP_JOIN_LOCKS);
	*t = (struct lock_transfer){.fd = -1,
				    .holder = -1,
				    .heir = -1,
				    .rivals = -1,
				    .guest = rq->guest,
				    .locks = rq->locks};
	*ret = t;
	return 0;
}

static void transfer_free(struct lock_transfer *t)
{
	fd_close(t->holder);
	fd_close(t->fd);
	free(t);
	quiesce_leave();
}

static int find_moment(struct lock_transfer *t, uid_t uid)
{
	struct stat st;
	int r;

	if (t->fd < 0)
		return t->fd;
	if (fstat(t->fd, &st) < 0)
		return -EOPNOTSUPP;
	/* The gate delays everybody, which only the file's owner may cause. */
	if (st.st_uid != uid || lease_is_system_file(t->fd))
		return -EPERM;
	t->device = st.st_dev;
	t->inode = st.st_ino;
	r = close_gate_if_alone(t);
	for (int i = 1; r == -EBUSY && t->rivals < 0 && i < TRIES; i++) {
		usleep(PAUSE_USEC);
		r = close_gate_if_alone(t);
	}
	return r;
}

int lock_transfer_begin_in(const struct mfs_locks_request *rq, int rivals,
			   struct lock_transfer **ret)
{
	struct lock_transfer *t;
	int r = transfer_new(rq, &t);

	if (r < 0)
		return r;
	t->rivals = rivals;
	t->fd = lock_offer_copy(&rq->locks.ticket);
	r = find_moment(t, rq->uid);
	if (r < 0) {
		transfer_free(t);
		return r;
	}
	release_locks(t);
	FAIL_POINT("mfs/lent");
	*ret = t;
	return 0;
}

static int guard_outgoing(struct lock_transfer *t, int fd, uid_t uid)
{
	if (!t->locks.count || t->locks.flock)
		return -EINVAL;
	/* is_alone() erases these. To set them again would give the job's signals root's rights. */
	if (fcntl(fd, F_GETOWN) != 0 || fcntl(fd, F_GETSIG) != 0)
		return -EEXIST;
	t->holder = pidfd_open((pid_t)t->locks.list[0].pid, 0);
	if (t->holder < 0)
		return -errno;
	t->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	return t->fd < 0 ? -errno : find_moment(t, uid);
}

int lock_transfer_begin_out(const struct mfs_locks_request *rq, int fd,
			    struct mfs_ticket *ret_ticket, struct lock_transfer **ret)
{
	struct lock_transfer *t;
	int r = transfer_new(rq, &t);

	if (r < 0)
		return r;
	r = guard_outgoing(t, fd, rq->uid);
	if (r < 0) {
		transfer_free(t);
		return r;
	}
	t->heir = reopen_fd(t->fd, O_RDWR);
	r = t->heir < 0 ? t->heir : lock_offer_make(t->heir, NULL, ret_ticket);
	if (r < 0) {
		lock_transfer_end(t, true);
		return r;
	}
	t->locks.ticket = *ret_ticket;
	FAIL_POINT("mfs/pledged");
	*ret = t;
	return 0;
}

int lock_transfer_holder(const struct lock_transfer *t)
{
	return t->holder;
}

static void take_outgoing_locks(const struct lock_transfer *t)
{
	int r = FAIL_POINT("mfs/holder-ended");

	if (r == 0)
		r = take_locks(t->heir, &t->locks);
	if (r == 0)
		return;
	log_warn("Cannot take over the POSIX locks of process %u, which has moved: %s",
		 t->locks.list[0].pid, r == -EAGAIN ? "another process holds them" : strerror(-r));
	lock_owners_lose(&t->locks.ticket);
}

static void end_outgoing(struct lock_transfer *t, bool keeps)
{
	if (t->heir < 0)
		return;
	if (!keeps && fd_poll(t->holder, POLLIN, 0) > 0)
		take_outgoing_locks(t);
	/* Before the gate opens: the new copy may have closed the file, which ends its locks. */
	lock_offer_withdraw(t->heir);
	t->heir = fd_close(t->heir);
}

void lock_transfer_end(struct lock_transfer *t, bool keeps)
{
	if (t->holder >= 0) {
		end_outgoing(t, keeps);
	} else if (!keeps && t->rivals >= 0 && fd_poll(t->rivals, POLLIN, 0)) {
		log_warn("A job has lost its locks, because mosix-rivals ended during its move");
		lock_owners_lose(&t->locks.ticket);
	} else {
		while (!keeps && take_locks(t->fd, &t->locks) == -EAGAIN && is_still_offered(t))
			usleep(PAUSE_USEC);
	}
	open_gate(t);
	transfer_free(t);
}
