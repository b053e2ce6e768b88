/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-sim --swf: replays a log under our queue and its rivals, and prints the results. */
#ifndef MOSIX_SIM_QUEUE_COMPARE_H
#define MOSIX_SIM_QUEUE_COMPARE_H

#include <stdio.h>

#include "sim/conf.h"

/* Returns 0, or a negative errno with a message. */
int compare_queues(const struct sim_conf *c, bool json, FILE *out, struct err *e);

#endif
