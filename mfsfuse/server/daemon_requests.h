/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The callbacks of mosix-mfsd for its link to the daemon. They confirm barriers (all clients know
 * of all earlier changes) and report statistics.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DAEMON_REQUESTS_H
#define MOSIX_MFSFUSE_SERVER_DAEMON_REQUESTS_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct chan;

/* Returns the eventfd for struct dlink_ops, or a negative errno. */
int daemon_barrier_init(void);
int daemon_barrier_begin(struct chan *c, const Mosix__MfsBarrier *m);
int daemon_barrier_poll(struct chan *c);
/* Sends the counters of requests and the rows of the sessions, if they have changed. */
int daemon_send_statistics(struct chan *c);

#endif
