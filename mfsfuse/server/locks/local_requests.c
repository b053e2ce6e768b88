/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the offers and transfers of a connection to MFS_LOCKS_SOCK for as long as they hold. */
#include "mfsfuse/server/locks/local_requests.h"

#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/locks/transfers.h"
#include "mfsfuse/wire/start_thread.h"

struct item {
	int offered; /* what has come with the request, or -1 */
	struct lock_transfer *transfer;
};

enum client_state {
	CLIENT_ASKS,
	CLIENT_IS_BOUND, /* MFS_LOCKS_BIND */
	CLIENT_KEEPS,    /* MFS_LOCKS_KEEP */
	CLIENT_IS_GONE,
};

static enum client_state share_offer(int connection, const struct mfs_ticket *ticket)
{
	_cleanup_fd_ int fd = lock_offer_copy(ticket);
	const struct mfs_locks_reply rp = {.error = fd < 0 ? -fd : 0};
	const ssize_t n = fd < 0 ? send(connection, &rp, sizeof(rp), MSG_NOSIGNAL)
				 : unix_send_fd(connection, &rp, sizeof(rp), fd, 0);

	return n == sizeof(rp) ? CLIENT_ASKS : CLIENT_IS_GONE;
}

static enum client_state serve_request(int connection, struct item *ret)
{
	struct mfs_locks_request rq;
	struct mfs_locks_reply rp = {0};

	*ret = (struct item){.offered = -1};
	if (unix_receive_fd(connection, &rq, sizeof(rq), &ret->offered, MSG_WAITALL) != sizeof(rq))
		return CLIENT_IS_GONE;
	if (rq.kind == MFS_LOCKS_KEEP)
		return CLIENT_KEEPS;
	if (rq.kind == MFS_LOCKS_BIND)
		return CLIENT_IS_BOUND;
	if (rq.kind == MFS_LOCKS_SHARE)
		return share_offer(connection, &rq.locks.ticket);
	if (rq.kind == MFS_LOCKS_OFFER && ret->offered >= 0)
		rp.error = -lock_offer_make(ret->offered, NULL, &rp.ticket);
	else if (rq.kind == MFS_LOCKS_BORROW)
		rp.error = -lock_transfer_begin_in(&rq, ret->offered, &ret->transfer);
	else if (rq.kind == MFS_LOCKS_PLEDGE && ret->offered >= 0)
		rp.error = -lock_transfer_begin_out(&rq, ret->offered, &rp.ticket, &ret->transfer);
	else
		return CLIENT_IS_GONE;
	if (send(connection, &rp, sizeof(rp), MSG_NOSIGNAL) != sizeof(rp))
		return CLIENT_IS_GONE;
	return CLIENT_ASKS;
}

/*
 * Waits until the process of the pidfd @holder has ended, or keeps its locks. The end of the
 * connection decides nothing: a move can be committed after the source's guest has died.
 */
static enum client_state await_holder(int connection, int holder)
{
	struct pollfd p[] = {{connection, POLLIN, 0}, {holder, POLLIN, 0}};
	struct mfs_locks_request rq;

	while (holder >= 0 && !p[1].revents) {
		if (poll(p, ARRAY_SIZE(p), -1) <= 0 || !p[0].revents)
			continue;
		if (fd_read_full(connection, &rq, sizeof(rq)) < 0)
			p[0].fd = -1;
		else if (rq.kind == MFS_LOCKS_KEEP)
			return CLIENT_KEEPS;
	}
	return CLIENT_IS_BOUND;
}

static void *serve_connection(void *arg)
{
	_cleanup_fd_ int connection = (int)(intptr_t)arg;
	_cleanup_free_ struct item *items = NULL;
	size_t count = 0, size = 0;
	enum client_state state = CLIENT_ASKS;

	while (state == CLIENT_ASKS && ARRAY_RESERVE(items, size, count + 1) >= 0)
		state = serve_request(connection, &items[count++]);
	for (size_t i = 0; state == CLIENT_IS_BOUND && i < count; i++) {
		if (items[i].transfer)
			state = await_holder(connection, lock_transfer_holder(items[i].transfer));
	}
	for (size_t i = 0; i < count; i++) {
		if (items[i].transfer)
			lock_transfer_end(items[i].transfer, state == CLIENT_KEEPS);
		if (items[i].offered >= 0)
			lock_offer_withdraw(items[i].offered);
		fd_close(items[i].offered);
	}
	return NULL;
}

void lock_requests_accept(int connection)
{
	if (thread_start(serve_connection, (void *)(intptr_t)connection, 0))
		fd_close(connection);
}
