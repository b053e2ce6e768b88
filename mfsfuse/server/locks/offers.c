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

struct offer {
	struct offer *next;
	int fd;
	struct mfs_fh node;
	struct mfs_ticket ticket;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list */
static struct offer *offers;

int lock_offer_make(int fd, const struct mfs_fh *node, struct mfs_ticket *ret)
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
	o->node = node ? *node : (struct mfs_fh){0};
	*ret = o->ticket;
	return 0;
}

void lock_offer_withdraw(int fd)
{
	struct offer *o, *next;

	LOCK_SCOPE(&lock);
	LL_FOREACH_SAFE (offers, o, next) {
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

bool lock_offer_find_node(const struct mfs_ticket *ticket, struct mfs_fh *ret)
{
	const struct offer *o;

	LOCK_SCOPE(&lock);
	o = find_offer(ticket);
	if (o)
		*ret = o->node;
	return o != NULL;
}
