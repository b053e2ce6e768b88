/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves MFS_LOCKS_SOCK, where jobs that leave this node or come home to it hand over locks. */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_LOCAL_REQUESTS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_LOCAL_REQUESTS_H

/* Serves @connection in a new thread, and takes ownership of it. */
void lock_requests_accept(int connection);

#endif
