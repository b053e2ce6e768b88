/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What monitoring reads: counters that the other parts feed, and everything as text (mosixctl
 * metrics, and by HTTP if the configuration says so).
 */
#ifndef MOSIX_DAEMON_API_METRICS_H
#define MOSIX_DAEMON_API_METRICS_H

#include "daemon/api/metrics_write.h"
#include <stdbool.h>
#include <stdint.h>

struct mosixd;
struct requester;

void metrics_free(struct mosixd *d);
/* After the configuration: listens, or no longer, as [metrics] listen says. That it cannot is
 * logged and stops nothing. */
void metrics_listen(struct mosixd *d);

/* Everything, free(); NULL when out of memory. */
char *metrics_text(struct mosixd *d, enum metrics_format format);
/* Answers OP_METRICS. */
void metrics_answer(struct mosixd *d, const struct requester *who);

#endif
