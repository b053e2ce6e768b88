/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formats metrics as OpenMetrics or Prometheus text. See metrics_write.h. */
#include "daemon/api/metrics_write.h"

#include <math.h>
#include <stdarg.h>
#include <string.h>

#define EXACT_MAX 9007199254740992.0 /* 2^53: a double holds smaller integers exactly */

static void put_escaped(FILE *f, const char *text)
{
	for (; *text; text++) {
		if (*text == '\n') {
			fputs("\\n", f);
			continue;
		}
		if (*text == '"' || *text == '\\')
			fputc('\\', f);
		fputc(*text, f);
	}
}

static void put_number(FILE *f, double v)
{
	if (fabs(v) < EXACT_MAX && v == trunc(v))
		fprintf(f, "%.0f", v);
	else
		fprintf(f, "%.9g", v);
}

/* The Prometheus format has no suffixes, so a family takes the full name of its samples. */
static void put_prometheus_header(struct metrics_write *w, const char *type)
{
	bool info = !strcmp(type, "info");
	const char *suffix = info ? "_info" : !strcmp(type, "counter") ? "_total" : "";

	fprintf(w->f, "# TYPE %s%s %s\n# HELP %s%s ", w->family, suffix, info ? "gauge" : type,
		w->family, suffix);
}

void metrics_family(struct metrics_write *w, const char *name, const char *type, const char *unit,
		    const char *help)
{
	snprintf(w->family, sizeof(w->family), "%s", name);
	if (w->format == METRICS_PROMETHEUS) {
		put_prometheus_header(w, type);
	} else {
		fprintf(w->f, "# TYPE %s %s\n", name, type);
		if (unit)
			fprintf(w->f, "# UNIT %s %s\n", name, unit);
		fprintf(w->f, "# HELP %s ", name);
	}
	put_escaped(w->f, help);
	fputc('\n', w->f);
}

void metrics_sample_end(struct metrics_write *w, double value, const char *suffix, ...)
{
	const char *name;
	char before = '{';
	va_list ap;

	fprintf(w->f, "%s%s", w->family, suffix);
	va_start(ap, suffix);
	while ((name = va_arg(ap, const char *))) {
		fprintf(w->f, "%c%s=\"", before, name);
		put_escaped(w->f, va_arg(ap, const char *));
		fputc('"', w->f);
		before = ',';
	}
	va_end(ap);
	fputs(before == ',' ? "} " : " ", w->f);
	put_number(w->f, value);
	fputc('\n', w->f);
}

void metrics_histogram(struct metrics_write *w, const struct histogram *h)
{
	uint64_t total = 0;
	char bound[32];

	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
		total += h->count[i];
		if (i < HISTOGRAM_BUCKETS - 1)
			snprintf(bound, sizeof(bound), "%g", h->bounds[i]);
		else
			strcpy(bound, "+Inf");
		/* OpenMetrics requires bounds in floating-point notation. */
		if (!strpbrk(bound, ".eI"))
			strcat(bound, ".0");
		metrics_sample(w, (double)total, "_bucket", "le", bound);
	}
	metrics_sample(w, (double)total, "_count");
	metrics_sample(w, h->sum, "_sum");
}

void metrics_end(struct metrics_write *w)
{
	if (w->format == METRICS_OPEN)
		fputs("# EOF\n", w->f);
}
