/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells a guest when its job has a new process (job/guest/measure/lister.h). Linux announces no
 * forks, so this looks at each PID that the node gives out. An idle job then costs nothing.
 */
#ifndef MOSIX_DAEMON_COPIES_FORKS_H
#define MOSIX_DAEMON_COPIES_FORKS_H

#include "daemon/copies/copies.h"

/* Watches until the node has no copy. */
void forks_watch(struct copy *c);
void forks_stop(struct mosixd *d);
/* Has the copies of @home send their lists, which may have been lost. */
void forks_repeat_lists(struct mosixd *d, uint32_t home);

#endif
