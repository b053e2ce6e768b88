/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the requests of lock_outcome.h, which have no reply and never block. */
#include "ckpt/locks/lock_outcome.h"

#include <errno.h>
#include <sys/socket.h>

#include "common/fd.h"
#include "common/mfs/ioctl.h"

static int tell_server(int connection, const struct mfs_locks_request *rq)
{
	const ssize_t n = send(connection, rq, sizeof(*rq), MSG_NOSIGNAL | MSG_DONTWAIT);

	return n == sizeof(*rq) ? 0 : -EPIPE;
}

int lock_outcome_bind(int connection)
{
	return tell_server(connection, &(struct mfs_locks_request){.kind = MFS_LOCKS_BIND});
}

void lock_outcome_keep(int *connection)
{
	if (*connection >= 0)
		(void)tell_server(*connection, &(struct mfs_locks_request){.kind = MFS_LOCKS_KEEP});
	*connection = fd_close(*connection);
}
