/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the list of offers, and takes those of this node's jobs. See lock_offers.h. */
#include "mfsfuse/server/lock_offers.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/wire/start_thread.h"

struct offer {
	struct offer *next;
	int fd;
	struct mfs_ticket ticket;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list */
static struct offer *offers;

int lock_offer_make(int fd, struct mfs_ticket *ret)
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
	*ret = o->ticket;
	return 0;
}

void lock_offer_withdraw(int fd)
{
	struct offer *o;

	LOCK_SCOPE(&lock);
	LL_SEARCH_SCALAR(offers, o, fd, fd);
	if (o)
		LL_DELETE(offers, o);
	free(o);
}

static int copy_offered(const struct mfs_ticket *ticket)
{
	LOCK_SCOPE(&lock);
	for (const struct offer *o = offers; o; o = o->next) {
		if (memcmp(&o->ticket, ticket, sizeof(*ticket)) == 0)
			return fcntl(o->fd, F_DUPFD_CLOEXEC, 0);
	}
	return -1;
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
	_cleanup_fd_ int fd = copy_offered(ticket);

	return fd >= 0 && is_same_inode(fd, file) ? steal_fd(&fd) : -ENOLCK;
}

/* ------------------------------------------------------------------ jobs of this node */

/* Returns the descriptor that comes with the next byte, or -1. */
static int receive_fd(int connection)
{
	union {
		struct cmsghdr head;
		char room[CMSG_SPACE(sizeof(int))];
	} control;
	char byte;
	struct msghdr m = {.msg_iov = &(struct iovec){&byte, 1},
			   .msg_iovlen = 1,
			   .msg_control = &control,
			   .msg_controllen = CMSG_LEN(sizeof(int))};
	int fd = -1;

	if (TEMP_FAILURE_RETRY(recvmsg(connection, &m, MSG_CMSG_CLOEXEC)) == 1 &&
	    CMSG_FIRSTHDR(&m) && control.head.cmsg_type == SCM_RIGHTS)
		memcpy(&fd, CMSG_DATA(&control.head), sizeof(fd));
	return fd;
}

static void *serve_connection(void *arg)
{
	_cleanup_fd_ int connection = (int)(intptr_t)arg;
	_cleanup_free_ int *fds = NULL;
	struct mfs_ticket ticket;
	size_t count = 0, size = 0;

	while (ARRAY_RESERVE(fds, size, count + 1) >= 0) {
		const int fd = receive_fd(connection);

		if (fd < 0)
			break;
		fds[count++] = fd;
		if (lock_offer_make(fd, &ticket) < 0 ||
		    send(connection, &ticket, sizeof(ticket), MSG_NOSIGNAL) != sizeof(ticket))
			break;
	}
	for (size_t i = 0; i < count; i++) {
		lock_offer_withdraw(fds[i]);
		fd_close(fds[i]);
	}
	return NULL;
}

void lock_offers_accept(int connection)
{
	if (thread_start(serve_connection, (void *)(intptr_t)connection, 0))
		fd_close(connection);
}
