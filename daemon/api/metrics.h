/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Exports the daemon's metrics as text: to "mosixctl metrics", and over HTTP if the configuration
 * enables that. The other parts feed the counters (daemon/base/counters.h).
 */
#ifndef MOSIX_DAEMON_API_METRICS_H
#define MOSIX_DAEMON_API_METRICS_H

#include <stdint.h>

#include "daemon/api/metrics_write.h"

struct mosixd;
struct requester;

void metrics_free(struct mosixd *d);
/*
 * Starts, moves or stops the HTTP server to match [metrics] listen. Call it after loading the
 * configuration. A failure is only logged.
 */
void metrics_listen(struct mosixd *d);

/* Answers OP_METRICS. */
void metrics_answer(struct mosixd *d, const struct requester *who, enum metrics_format format);

#endif
