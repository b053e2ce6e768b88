/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queue (doc/scheduling.md): this home's waiting jobs, and the room that this node grants. */
#ifndef MOSIX_DAEMON_QUEUE_QUEUE_H
#define MOSIX_DAEMON_QUEUE_QUEUE_H

#include "common/err.h"
#include "daemon/base/events.h"

/* Reads the waiting jobs. Call it when the other jobs are recovered and gossip runs. */
int queue_new(struct mosixd *d, struct err *e);
/* Waits until the disk has all changes. */
void queue_free(void);

extern const struct subscriptions queue_subscriptions;

#endif
