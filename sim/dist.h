/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The distributions from which mosix-sim draws job lengths and sizes, written as NAME:PARAMETER,…
 *
 * Source: Harchol-Balter & Downey, "Exploiting process lifetime distributions for dynamic load
 * balancing" (lifetimes follow a power law, P(life > t) ~ 1/t).
 */
#ifndef MOSIX_SIM_DIST_H
#define MOSIX_SIM_DIST_H

#include <stddef.h>

#include "policy/random.h"

enum dist_kind {
	DIST_FIXED,     /* fixed:X */
	DIST_UNIFORM,   /* uniform:LOW,HIGH */
	DIST_EXP,       /* exp:MEAN */
	DIST_PARETO,    /* pareto:ALPHA,MIN */
	DIST_BPARETO,   /* bpareto:ALPHA,MIN,MAX (bounded) */
	DIST_HYPER,     /* hyper:MEAN,CV2 (two phases with balanced means; CV2: squared coefficient
			   of variation, at least 1) */
	DIST_LOGNORMAL, /* lognormal:MEDIAN,SIGMA */
	DIST_KINDS,
};

struct dist {
	enum dist_kind kind;
	double p[3];
};

/*
 * Parses a distribution. With @units, sizes may have a suffix (K, M, …) and are stored in MiB.
 * Returns false if @text is not a distribution or its parameters are invalid.
 */
bool dist_parse(struct dist *ret, const char *text, bool units);
double dist_draw(const struct dist *d, struct random *r);
/* Returns the mean, which is infinite for a Pareto distribution with ALPHA <= 1. */
double dist_mean(const struct dist *d);

/*
 * Parses "8G", "512M" or "100" (MiB) into MiB; returns false if @text is not a size. @ret_end gets
 * the rest of the text; if it is NULL, nothing may follow.
 */
bool size_parse(double *ret, const char *text, const char **ret_end);

#endif
