/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reaps a child that the daemon no longer cares about, as soon as it has ended. */
#ifndef MOSIX_DAEMON_BASE_REAPER_H
#define MOSIX_DAEMON_BASE_REAPER_H

#include <ev.h>

#include "daemon/base/process.h"

/* Takes @p over. Returns false and leaves it alone if it has no pidfd or memory is short. */
bool reaper_take(struct ev_loop *loop, struct process *p);

#endif
