/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the open file descriptions that have taken locks; see descriptions.h. */
#include "mfsfuse/client/sealed/descriptions.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/number.h"
#include "common/scope_lock.h"
#include "common/system/proc.h"
#include "common/user_count.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/sealed/implied_files.h"
#include "mfsfuse/client/sealed/sweeper.h"

#define USER_DESCRIPTIONS_MAX 512u /* each kcmp() searches all entries */
#define SLOTS 16384
#define SLEEP_WAIT_MS 60000 /* for the caller to fall asleep */

struct caller {
	pid_t tid;
	int fd;
};

static bool sweep_descriptions(void);

static struct sweeper sweeper = {.sweep = sweep_descriptions, .pause_ms = 20};
static int epoll = -1;

/* Protects the rest, and is held while a description is added or closed. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* A slot is the descriptor number under which a description was added to the instance. */
static bool is_taken[SLOTS];
static struct user_count *users;

/* ------------------------------------------------------------------ comparing */

static long compare_slot(const struct file *f, const struct caller *c)
{
	const struct kcmp_epoll_slot slot = {.efd = (uint32_t)epoll, .tfd = f->rec->slot};

	return syscall(SYS_kcmp, c->tid, getpid(), KCMP_EPOLL_TFD, c->fd, &slot);
}

static bool is_of_caller(struct file *f, void *caller)
{
	return compare_slot(f, caller) == 0;
}

/* Frees the slot and returns true if the description has ended. Skips all but @inode, if given. */
static bool take_if_closed(struct file *f, void *inode)
{
	if ((inode && f->inode != inode) ||
	    compare_slot(f, &(struct caller){getpid(), epoll}) >= 0 || errno != ENOENT)
		return false;
	is_taken[f->rec->slot % SLOTS] = false;
	user_count_remove(&users, f->uid);
	return true;
}

static bool sweep_descriptions(void)
{
	LOCK_SCOPE(&lock);
	return implied_close_if(FILE_DESCRIPTION, take_if_closed, NULL);
}

/* ------------------------------------------------------------------ the caller */

/* The kernel passes a request on before its thread sleeps, but /proc shows the call only then. */
static int read_first_argument(pid_t tid)
{
	for (const int64_t end = clock_ms() + SLEEP_WAIT_MS; clock_ms() < end; usleep(20)) {
		_cleanup_free_ char *text = NULL;

		if (proc_read(tid, "syscall", &text) < 0)
			break;
		if (strcmp(text, "running\n") != 0)
			return (int)number_after(text, " 0x", 16);
	}
	return -1;
}

/* Another thread of the caller may have put any file there. */
static int copy_descriptor(const struct caller *c, struct inode *i)
{
	_cleanup_fd_ int pidfd = pidfd_open(c->tid, O_EXCL /* PIDFD_THREAD */);
	_cleanup_fd_ int fd = pidfd < 0 ? -1 : pidfd_getfd(pidfd, c->fd, 0);
	struct statx st;

	if (fd < 0 || statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO, &st) < 0 ||
	    file_dev(&st) != state_head()->sealed_dev || st.stx_ino != inode_attr(i).ino)
		return -1;
	return steal_fd(&fd);
}

/* ------------------------------------------------------------------ adding */

/* Returns a duplicate of @fd whose number is a free slot, or -1. */
static int duplicate_into_slot(int fd)
{
	for (int least = 1; least < SLOTS; least++) {
		const int slot = is_taken[least] ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, least);

		if (slot >= 0 && slot < SLOTS && !is_taken[slot])
			return slot;
		fd_close(slot);
	}
	return -1;
}

/* The record comes first: after a crash in between, the description counts as closed. */
static struct file *add_description(fuse_req_t req, struct inode *i, int slot)
{
	const uid_t uid = fuse_req_ctx(req)->uid;
	struct file *f;

	if (slot < 0 || !user_count_add(&users, uid, USER_DESCRIPTIONS_MAX))
		return NULL;
	f = implied_new(req, i, fcntl(slot, F_GETFL) & O_ACCMODE, FILE_DESCRIPTION);
	if (!f) {
		user_count_remove(&users, uid);
		return NULL;
	}
	pthread_mutex_lock(&f->peer->lock);
	f->rec->slot = (uint32_t)slot;
	f->rec->needs_lock_notice = true;
	pthread_mutex_unlock(&f->peer->lock);
	is_taken[slot] = true;
	sweeper_wake(&sweeper);
	if (epoll_ctl(epoll, EPOLL_CTL_ADD, slot, &(struct epoll_event){0}) == 0)
		return f;
	file_unpinp(&f);
	return NULL;
}

/* Adds the description of @copy if the caller's is unknown, and @copy is not -1. */
static struct file *find_or_add(fuse_req_t req, struct inode *i, struct caller c, int copy)
{
	_cleanup_fd_ int slot = -1;
	struct file *f;

	LOCK_SCOPE(&lock);
	/* The locks of a file that was closed a moment ago must not get in the caller's way. */
	(void)implied_close_if(FILE_DESCRIPTION, take_if_closed, i);
	f = implied_find(i, FILE_DESCRIPTION, is_of_caller, &c);
	if (f || copy < 0)
		return f;
	slot = duplicate_into_slot(copy);
	return add_description(req, i, slot);
}

struct file *description_get(fuse_req_t req, struct inode *i, bool may_add)
{
	const pid_t tid = fuse_req_ctx(req)->pid;
	const struct caller c = {tid, read_first_argument(tid)};
	struct file *f = c.fd < 0 ? NULL : find_or_add(req, i, c, -1);
	_cleanup_fd_ int copy = f || !may_add || c.fd < 0 ? -1 : copy_descriptor(&c, i);

	return copy < 0 ? f : find_or_add(req, i, (struct caller){getpid(), copy}, copy);
}

static bool count_restored(struct file *f, void *unused)
{
	is_taken[f->rec->slot % SLOTS] = true;
	return !user_count_add(&users, f->uid, UINT32_MAX);
}

int descriptions_start(int epoll_fd)
{
	epoll = epoll_fd;
	(void)implied_close_if(FILE_DESCRIPTION, count_restored, NULL);
	return sweeper_start(&sweeper);
}
