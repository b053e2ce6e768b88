/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A mosix-mfs that was killed, but cannot end yet. One of its threads waits in the kernel: to tell
 * it to forget a name, for the lock of the directory, which whoever changes the directory holds
 * until mosix-mfs answers; or to have it drop pages, until mosix-mfs has written them back. Its
 * pidfd stays silent until the next mosix-mfs has given that answer.
 */
#ifndef MOSIX_DAEMON_MFS_STUCK_CLIENT_H
#define MOSIX_DAEMON_MFS_STUCK_CLIENT_H

#include "daemon/base/process.h"
#include <ev.h>

/* True: @p is such a one. It is taken over, and reaped when it has ended. */
bool mfs_stuck_take(struct ev_loop *loop, struct process *p);

#endif
