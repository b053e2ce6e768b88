/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the list of offers; see offers.h. */
#include "mfsfuse/server/locks/offers.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/changes/leases.h"

struct offer {
	struct offer *next;
	int fd, companion;
	struct mfs_ticket ticket;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list */
static struct offer *offers;

int lock_offer_make(int fd, int companion, struct mfs_ticket *ret)
{
	struct offer *o;

	LOCK_SCOPE(&lock);
	LL_SEARCH_SCALAR(offers, o, fd, fd);
	if (!o) {
		o = malloc(sizeof(*o));
		if (!o || getrandom(&o->ticket, sizeof(o->ticket), 0) != sizeof(o->ticket)) {
			free(o);
			return -ENOMEM;
		}
		o->fd = fd;
		LL_PREPEND(offers, o);
	}
	o->companion = companion;
	*ret = o->ticket;
	return 0;
}

void lock_offer_withdraw(int fd)
{
	struct offer *o, *next;

	LOCK_SCOPE(&lock);
	LL_FOREACH_SAFE (offers, o, next) {
		if (o->companion == fd)
			o->companion = -1;
		if (o->fd == fd) {
			LL_DELETE(offers, o);
			free(o);
		}
	}
}

static const struct offer *find_offer(const struct mfs_ticket *ticket)
{
	const struct offer *o = offers;

	while (o && memcmp(&o->ticket, ticket, sizeof(*ticket)) != 0)
		o = o->next;
	return o;
}

int lock_offer_copy(const struct mfs_ticket *ticket)
{
	const struct offer *o;
	int fd;

	LOCK_SCOPE(&lock);
	o = find_offer(ticket);
	if (!o)
		return -ENOLCK;
	fd = fcntl(o->fd, F_DUPFD_CLOEXEC, 0);
	return fd < 0 ? -errno : fd;
}

/* Does not ask a network file system, which may refuse root. */
static bool is_same_inode(int first, int second)
{
	const int flags = AT_EMPTY_PATH | AT_STATX_DONT_SYNC;
	struct statx a, b;

	return statx(first, "", flags, STATX_INO, &a) == 0 &&
	       statx(second, "", flags, STATX_INO, &b) == 0 && a.stx_ino == b.stx_ino &&
	       a.stx_dev_major == b.stx_dev_major && a.stx_dev_minor == b.stx_dev_minor;
}

int lock_offer_take(const struct mfs_ticket *ticket, int file)
{
	_cleanup_fd_ int fd = lock_offer_copy(ticket);

	return fd >= 0 && is_same_inode(fd, file) ? steal_fd(&fd) : -ENOLCK;
}

/*
 * The kernel's test allows one description only. So the companion's number refers to the offered
 * description for a moment, and then to a new one like its old one.
 */
static bool is_alone_with_companion(const struct offer *o)
{
	_cleanup_fd_ int place = reopen_fd(o->companion, O_PATH);
	_cleanup_fd_ int again = -1;
	const int flags = fcntl(o->companion, F_GETFL);
	bool alone;

	if (place < 0 || flags < 0 || dup3(o->fd, o->companion, O_CLOEXEC) < 0)
		return false;
	alone = lease_is_alone_shared(o->fd);
	again = reopen_fd(place, flags & ~O_NOFOLLOW);
	if (again >= 0)
		(void)dup3(again, o->companion, O_CLOEXEC);
	else
		(void)fcntl(o->companion, F_SETFL, flags); /* the offered one must do */
	return alone;
}

bool lock_offer_is_alone(const struct mfs_ticket *ticket)
{
	const struct offer *o;

	LOCK_SCOPE(&lock);
	o = find_offer(ticket);
	return o && (o->companion < 0 ? lease_is_alone_shared(o->fd) : is_alone_with_companion(o));
}
