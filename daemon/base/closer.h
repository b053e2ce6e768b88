/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Closes in threads what a user's process has had in its hands. close() waits for the server of a
 * file on FUSE or NFS, and for a socket that lingers. So does that of an AF_UNIX socket in which
 * such a descriptor lies unread. Each close has its own thread, so that it delays no other.
 */
#ifndef MOSIX_DAEMON_BASE_CLOSER_H
#define MOSIX_DAEMON_BASE_CLOSER_H

#include "common/net/stream.h"

struct ev_loop;

/* Before this call, the functions close at once. */
void closer_start(struct ev_loop *loop);
/* Closes a passed descriptor on the account of @user. Ignores -1. */
void closer_take(int fd, uid_t user);
/* Closes our end of a connection, at once if it has nothing unread. Ignores -1. */
void closer_take_connection(int fd, uid_t user);
/* Does both for a stream, and reads nothing more from a user who has thousands of hung closes. */
extern const struct stream_guard closer_guard;

#endif
