/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes metric families and samples in the OpenMetrics or Prometheus text format, for metrics.c.
 * Samples are the same in both formats; only the metadata lines differ.
 *
 * Sources: https://github.com/prometheus/OpenMetrics, specification/OpenMetrics.md;
 * https://prometheus.io/docs/instrumenting/exposition_formats.
 */
#ifndef MOSIX_DAEMON_API_METRICS_WRITE_H
#define MOSIX_DAEMON_API_METRICS_WRITE_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "daemon/base/counters.h"

enum metrics_format {
	METRICS_OPEN,       /* OpenMetrics 1.0 */
	METRICS_PROMETHEUS, /* Prometheus 0.0.4, for promtool and textfile collectors */
};

struct metrics_write {
	enum metrics_format format;
	FILE *f;
	char family[64];
};

/*
 * Begins a family. @type is "gauge", "counter", "info" or "histogram". @unit is the last word of
 * @name, or NULL.
 */
void metrics_family(struct metrics_write *w, const char *name, const char *type, const char *unit,
		    const char *help);
/*
 * metrics_sample(w, value, suffix, label, label_value, ...) writes one sample of the current
 * family. The suffix is "", "_total" or "_info". Label values may be any text.
 */
#define metrics_sample(...) metrics_sample_end(__VA_ARGS__, (const char *)0)
void metrics_sample_end(struct metrics_write *w, double value, const char *suffix, ...)
	__attribute__((sentinel));
void metrics_histogram(struct metrics_write *w, const struct histogram *h);
void metrics_end(struct metrics_write *w);

#endif
