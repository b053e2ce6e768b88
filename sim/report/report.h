/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The output of mosix-sim: tables (report_text.c), JSON (report_json.c) and charts (plot.c). */
#ifndef MOSIX_SIM_REPORT_REPORT_H
#define MOSIX_SIM_REPORT_REPORT_H

#include <stdio.h>

#include "common/err.h"
#include "sim/result.h"
#include "sim/trace.h"

struct report {
	const struct sim_conf *conf;
	const struct trace *trace;
	const struct result *results;
	uint32_t count;
};

void report_text(const struct report *r, FILE *out);
/* Returns 0, -ENOMEM or -EIO. */
int report_json(const struct report *r, FILE *out);
/*
 * Writes slowdown.svg, slowdown-cdf.svg, spread.svg and gossip-age.svg to @dir, creating it if
 * needed. Returns 0, or a negative errno with a message in @e.
 */
int report_plots(const struct report *r, const char *dir, struct err *e);

#endif
