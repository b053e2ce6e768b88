/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs policy/queue/ as the daemons do: a line and a room on each node, and messages between them.
 */
#ifndef MOSIX_SIM_QUEUE_MASTERLESS_H
#define MOSIX_SIM_QUEUE_MASTERLESS_H

#include "sim/queue/workload.h"

/* Fills in @o. Returns 0 or -ENOMEM. */
int masterless_run(const struct workload *w, struct outcome *o);

#endif
