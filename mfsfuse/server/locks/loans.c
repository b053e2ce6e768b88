/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements loans.h. A lock needs an open file, and the kernel counts an open before it asks the
 * gate. So if the gate is closed and the count shows no other open file, nobody can take the lock.
 */
#include "mfsfuse/server/locks/loans.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fanotify.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/number.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/delegation/object.h"
#include "mfsfuse/server/gate.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/upgrade/upgrade.h"

#define TRIES 40 /* to find a moment when nobody else has the file open */
#define PAUSE_USEC 5000
#define STATUS_MAX (1u << 20)

struct loan {
	struct loan *next;
	int fd;     /* the description through which the old copy has locked */
	int holder; /* see loan_holder() */
	int heir;   /* the offered description of a pledge, or -1 */
	dev_t device;
	ino_t inode;
	pid_t guest;
	struct mfs_join locks;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list */
static pthread_cond_t ended = PTHREAD_COND_INITIALIZER;
static struct loan *loans;

/* ------------------------------------------------------------------ the gate */

static const struct loan *find_loan(dev_t device, ino_t inode)
{
	const struct loan *l = loans;

	while (l && (l->device != device || l->inode != inode))
		l = l->next;
	return l;
}

static bool has_loans(void)
{
	LOCK_SCOPE(&lock);
	return loans != NULL;
}

/* Returns the guest that has borrowed the locks of @fd's file, or 0. */
static pid_t find_borrower(int fd)
{
	const struct loan *l;
	struct stat st;

	if (!has_loans() || fstat(fd, &st) < 0)
		return 0;
	LOCK_SCOPE(&lock);
	l = find_loan(st.st_dev, st.st_ino);
	return l ? l->guest : 0;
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

bool loans_cover(int fd, const struct flock *wanted)
{
	const struct loan *l;
	struct stat st;

	if (!has_loans() || fstat(fd, &st) < 0)
		return false;
	LOCK_SCOPE(&lock);
	l = find_loan(st.st_dev, st.st_ino);
	/* During a pledge, criu restores the read locks of the job's other processes. */
	if (l && l->holder >= 0 && wanted && wanted->l_type == F_RDLCK)
		return has_write_lock_in(&l->locks, (uint64_t)wanted->l_start,
					 (uint64_t)wanted->l_len);
	return l != NULL;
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
	const pid_t guest = find_borrower(event->fd);

	return guest && !is_within_family(event->tid, guest);
}

static bool wait_at_gate(const struct gate_event *event)
{
	struct stat st;

	if (fstat(event->fd, &st) < 0)
		return false;
	LOCK_SCOPE(&lock);
	while (find_loan(st.st_dev, st.st_ino))
		pthread_cond_wait(&ended, &lock);
	return true;
}

static struct gate gate = {.needs_decision = must_wait,
			   .decide = wait_at_gate,
			   .error = EPERM,
			   .waits_for_leases = true,
			   .fan = -1};

void loans_start(void)
{
	gate_start(&gate);
}

static int close_gate(struct loan *l)
{
	LOCK_SCOPE(&lock);
	if (find_loan(l->device, l->inode))
		return -EBUSY;
	if (fanotify_mark(gate.fan, FAN_MARK_ADD, FAN_OPEN_PERM, l->fd, NULL) < 0)
		return -EOPNOTSUPP;
	LL_PREPEND(loans, l);
	return 0;
}

static void open_gate(struct loan *l)
{
	LOCK_SCOPE(&lock);
	fanotify_mark(gate.fan, FAN_MARK_REMOVE, FAN_OPEN_PERM, l->fd, NULL);
	LL_DELETE(loans, l);
	pthread_cond_broadcast(&ended);
}

/* ------------------------------------------------------------------ the locks */

static bool is_alone(const struct loan *l)
{
	return l->holder < 0 ? lock_offer_is_alone(&l->locks.ticket) : lease_is_alone_shared(l->fd);
}

static int close_gate_if_alone(struct loan *l)
{
	int r = deleg_recall_file(l->fd) < 0 ? -EOPNOTSUPP : close_gate(l);

	if (r == 0 && !is_alone(l)) {
		open_gate(l);
		r = -EBUSY;
	}
	return r;
}

static void release_locks(const struct loan *l)
{
	if (l->locks.flock)
		(void)flock(l->fd, LOCK_UN);
	else
		(void)fcntl(l->fd, F_OFD_SETLK, &(struct flock){.l_type = F_UNLCK});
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

static bool is_still_offered(const struct loan *l)
{
	_cleanup_fd_ int fd = lock_offer_copy(&l->locks.ticket);

	return fd != -ENOLCK;
}

/* ------------------------------------------------------------------ loans */

static int loan_new(const struct mfs_locks_request *rq, struct loan **ret)
{
	struct loan *l;

	if (rq->guest <= 1 || rq->locks.count > MFS_LOCKS_MAX)
		return -EINVAL;
	l = malloc(sizeof(*l));
	if (!l)
		return -ENOMEM;
	/* The gate would end with this program, so an upgrade must wait. */
	upgrade_request_begins(MFS_OP_JOIN_LOCKS);
	*l = (struct loan){
		.fd = -1, .holder = -1, .heir = -1, .guest = rq->guest, .locks = rq->locks};
	*ret = l;
	return 0;
}

static void loan_free(struct loan *l)
{
	fd_close(l->holder);
	fd_close(l->fd);
	free(l);
	upgrade_request_ends();
}

static int find_moment(struct loan *l, uid_t uid)
{
	struct stat st;
	int r;

	if (l->fd < 0)
		return l->fd;
	if (fstat(l->fd, &st) < 0)
		return -EOPNOTSUPP;
	/* The gate delays everybody, which only the file's owner may cause. */
	if (st.st_uid != uid || lease_is_system_file(l->fd))
		return -EPERM;
	l->device = st.st_dev;
	l->inode = st.st_ino;
	r = close_gate_if_alone(l);
	for (int i = 1; r == -EBUSY && i < TRIES; i++) {
		usleep(PAUSE_USEC);
		r = close_gate_if_alone(l);
	}
	return r;
}

int loan_begin(const struct mfs_locks_request *rq, struct loan **ret)
{
	struct loan *l;
	int r = loan_new(rq, &l);

	if (r < 0)
		return r;
	l->fd = lock_offer_copy(&rq->locks.ticket);
	r = find_moment(l, rq->uid);
	if (r < 0) {
		loan_free(l);
		return r;
	}
	release_locks(l);
	FAIL_POINT("mfs/lent");
	*ret = l;
	return 0;
}

static int guard_pledge(struct loan *l, int fd, uid_t uid)
{
	if (!l->locks.count || l->locks.flock)
		return -EINVAL;
	/* is_alone() erases these. To set them again would give the job's signals root's rights. */
	if (fcntl(fd, F_GETOWN) != 0 || fcntl(fd, F_GETSIG) != 0)
		return -EEXIST;
	l->holder = pidfd_open((pid_t)l->locks.list[0].pid, 0);
	if (l->holder < 0)
		return -errno;
	l->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	return l->fd < 0 ? -errno : find_moment(l, uid);
}

int loan_pledge(const struct mfs_locks_request *rq, int fd, struct mfs_ticket *ret_ticket,
		struct loan **ret)
{
	struct loan *l;
	int r = loan_new(rq, &l);

	if (r < 0)
		return r;
	r = guard_pledge(l, fd, rq->uid);
	if (r < 0) {
		loan_free(l);
		return r;
	}
	l->heir = reopen_fd(l->fd, O_RDWR);
	r = l->heir < 0 ? l->heir : lock_offer_make(l->heir, -1, ret_ticket);
	if (r < 0) {
		loan_end(l, true);
		return r;
	}
	l->locks.ticket = *ret_ticket;
	FAIL_POINT("mfs/pledged");
	*ret = l;
	return 0;
}

int loan_holder(const struct loan *l)
{
	return l->holder;
}

static void take_pledged_locks(const struct loan *l)
{
	int r = FAIL_POINT("mfs/holder-ended");

	if (r == 0)
		r = take_locks(l->heir, &l->locks);
	if (r == 0)
		return;
	log_warn("Cannot take over the POSIX locks of process %u, which has moved: %s",
		 l->locks.list[0].pid, r == -EAGAIN ? "another process holds them" : strerror(-r));
	lock_owners_lose(&l->locks.ticket);
}

static void end_pledge(struct loan *l, bool keeps)
{
	if (l->heir < 0)
		return;
	if (!keeps && fd_poll(l->holder, POLLIN, 0) > 0)
		take_pledged_locks(l);
	/* Before the gate opens: the new copy may have closed the file, which ends its locks. */
	lock_offer_withdraw(l->heir);
	l->heir = fd_close(l->heir);
}

void loan_end(struct loan *l, bool keeps)
{
	if (l->holder >= 0) {
		end_pledge(l, keeps);
	} else {
		while (!keeps && take_locks(l->fd, &l->locks) == -EAGAIN && is_still_offered(l))
			usleep(PAUSE_USEC);
	}
	open_gate(l);
	loan_free(l);
}
