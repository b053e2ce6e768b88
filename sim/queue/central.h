/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rivals of our queue: one scheduler that knows everything at once, and starts jobs at no cost.
 * The functions fill in @o, and return 0 or -ENOMEM.
 */
#ifndef MOSIX_SIM_QUEUE_CENTRAL_H
#define MOSIX_SIM_QUEUE_CENTRAL_H

#include "sim/queue/workload.h"

int central_fcfs(const struct workload *w, struct outcome *o);
/* Any later job starts at once if, by the time limits, it does not delay the first waiting one. */
int central_easy(const struct workload *w, struct outcome *o);
/* Likewise, as if all nodes were one machine, so that no room is lost between them. */
int central_easy_pooled(const struct workload *w, struct outcome *o);

#endif
