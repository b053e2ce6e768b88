/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the offers and loans of a connection to MFS_LOCKS_SOCK until that ends. */
#include "mfsfuse/server/locks/local_requests.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/locks/loans.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/wire/start_thread.h"

struct item {
	int offered; /* or -1 */
	struct loan *loan;
};

/* Returns false at the end of the connection, or when the new copy @keeps its loans. */
static bool serve_request(int connection, struct item *ret, bool *keeps)
{
	struct mfs_locks_request rq;
	struct mfs_locks_reply rp = {0};

	*ret = (struct item){.offered = -1};
	if (unix_receive_fd(connection, &rq, sizeof(rq), &ret->offered, MSG_WAITALL) != sizeof(rq))
		return false;
	*keeps = rq.kind == MFS_LOCKS_KEEP;
	if (rq.kind == MFS_LOCKS_OFFER && ret->offered >= 0)
		rp.error = -lock_offer_make(ret->offered, -1, &rp.ticket);
	else if (rq.kind == MFS_LOCKS_BORROW)
		rp.error = -loan_begin(&rq, &ret->loan);
	else
		return false;
	return send(connection, &rp, sizeof(rp), MSG_NOSIGNAL) == sizeof(rp);
}

static void *serve_connection(void *arg)
{
	_cleanup_fd_ int connection = (int)(intptr_t)arg;
	_cleanup_free_ struct item *items = NULL;
	size_t count = 0, size = 0;
	bool keeps = false;

	while (ARRAY_RESERVE(items, size, count + 1) >= 0) {
		if (!serve_request(connection, &items[count++], &keeps))
			break;
	}
	for (size_t i = 0; i < count; i++) {
		if (items[i].loan)
			loan_end(items[i].loan, keeps);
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
