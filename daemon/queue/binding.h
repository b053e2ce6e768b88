/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds the jobs of the queue on this node to their CPUs and memory, if [queue] binding says so. A
 * copy gets its limits once it runs, because a restore needs more than the job.
 */
#ifndef MOSIX_DAEMON_QUEUE_BINDING_H
#define MOSIX_DAEMON_QUEUE_BINDING_H

#include "proto/mosix.pb-c.h"

struct copy;
struct mosixd;

/* For the subscriptions. */
void binding_on_start(struct copy *c, Mosix__GuestStartResult *result);
void binding_on_copy_removed(struct copy *c);
void binding_tick(struct mosixd *d);

#endif
