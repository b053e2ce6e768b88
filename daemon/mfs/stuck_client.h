/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles a mosix-mfs that was killed but cannot exit, because one of its threads is blocked in the
 * kernel. A thread that invalidates a name waits for the directory's lock, which a process that
 * changes the directory holds until mosix-mfs replies. A thread that invalidates pages waits until
 * mosix-mfs has written them back. The pidfd reports no exit until the next mosix-mfs has replied,
 * so the daemon must start that one without waiting.
 */
#ifndef MOSIX_DAEMON_MFS_STUCK_CLIENT_H
#define MOSIX_DAEMON_MFS_STUCK_CLIENT_H

#include <ev.h>

#include "daemon/base/process.h"

/* Returns true if @p is stuck in this way. Then takes @p over and reaps it when it exits. */
bool stuck_client_take(struct ev_loop *loop, struct process *p);

#endif
