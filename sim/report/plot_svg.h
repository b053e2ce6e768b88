/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Simple SVG charts for plot.c: labelled axes, bars, lines and a legend. */
#ifndef MOSIX_SIM_REPORT_PLOT_SVG_H
#define MOSIX_SIM_REPORT_PLOT_SVG_H

#include <stdint.h>
#include <stdio.h>

struct axis {
	const char *label;
	double low, high;
	bool log; /* logarithmic; needs low > 0 */
};

struct svg {
	FILE *f;
	struct axis x, y;
	uint32_t series; /* lines drawn so far */
};

void svg_begin(struct svg *g, FILE *f, const char *title, struct axis x, struct axis y);
/* Begins a line. Add its points from left to right, then call svg_line_end(). */
void svg_line(struct svg *g, const char *name, bool dashed);
void svg_point(struct svg *g, double x, double y);
void svg_line_end(struct svg *g);
/*
 * Draws bar @i of @n in a chart without a numeric x axis (x.label NULL). @marks are the heights of
 * ticks across the bar.
 */
void svg_bar(struct svg *g, uint32_t i, uint32_t n, const char *name, double height,
	     const double *marks, uint32_t mark_count);
void svg_end(struct svg *g);

#endif
