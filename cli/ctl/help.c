/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prints mosixctl's help and error messages, and suggests corrections for mistyped commands and
 * options.
 */
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#include "cli/base/human.h"
#include "cli/ctl/core/ctl.h"
#include "common/cleanup.h"

static struct {
	const struct subcommand *sub;
	bool json;
} errors;

/* ------------------------------------------------------------------ typing mistakes */

#define GUESS_MAX 24

/*
 * Returns the edit distance: how many insertions, deletions, replacements and swaps turn @a into
 * @b.
 */
static unsigned int edit_distance(const char *a, const char *b)
{
	unsigned int d[GUESS_MAX + 1][GUESS_MAX + 1];
	size_t la = strlen(a), lb = strlen(b);

	if (la > GUESS_MAX || lb > GUESS_MAX)
		return GUESS_MAX;
	for (unsigned int i = 0; i <= la; i++)
		d[i][0] = i;
	for (unsigned int j = 0; j <= lb; j++)
		d[0][j] = j;
	for (size_t i = 1; i <= la; i++) {
		for (size_t j = 1; j <= lb; j++) {
			unsigned int other = a[i - 1] != b[j - 1];

			d[i][j] = MIN(MIN(d[i - 1][j], d[i][j - 1]) + 1, d[i - 1][j - 1] + other);
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
				d[i][j] = MIN(d[i][j], d[i - 2][j - 2] + 1);
		}
	}
	return d[la][lb];
}

void guess_try(struct guess *g, const char *candidate)
{
	size_t len = strlen(g->word);
	unsigned int distance = edit_distance(g->word, candidate);

	/* A prefix of the candidate counts as a single mistake. */
	if (len > 1 && !strncmp(g->word, candidate, len))
		distance = 1;
	/* Allow at most two mistakes, and at most one for every two letters. */
	if (distance > 2 || distance * 2 > len || (g->best && distance >= g->distance))
		return;
	g->best = candidate;
	g->distance = distance;
}

/* ------------------------------------------------------------------ errors */

void ctl_set_error_context(const struct subcommand *sub, bool json)
{
	errors.sub = sub;
	errors.json = json;
}

void ctl_warn(const char *fmt, ...)
{
	_cleanup_free_ char *safe = NULL;
	va_list ap;

	va_start(ap, fmt);
	safe = human_vsafe(fmt, ap);
	va_end(ap);
	fprintf(stderr, "mosixctl: %s\n", safe ? safe : "out of memory");
}

static int print_error(int status, const char *text, const char *hint)
{
	json_t *o;

	ctl_warn("%s%s", text, hint);
	if (!errors.json)
		return status;
	o = json_object();
	json_object_set_new(o, "error", ctl_json_str(text));
	json_object_set_new(o, "exit_status", json_integer(status));
	(void)ctl_json_print(o);
	return status;
}

int ctl_usage(const char *fmt, ...)
{
	char hint[64];
	struct err e;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(e.text, sizeof(e.text), fmt, ap);
	va_end(ap);
	snprintf(hint, sizeof(hint), " (see 'mosixctl help%s%s')", errors.sub ? " " : "",
		 errors.sub ? errors.sub->name : "");
	return print_error(CTL_USAGE, e.text, hint);
}

int ctl_fail(int status, const struct err *e)
{
	return print_error(status, e->text, "");
}

int ctl_error(const char *fmt, ...)
{
	struct err e;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(e.text, sizeof(e.text), fmt, ap);
	va_end(ap);
	return ctl_fail(CTL_FAILED, &e);
}

int ctl_unknown_command(const char *name)
{
	struct guess g = {.word = name};

	for (const struct subcommand *s = ctl_subcommands; s->text; s++)
		if (s->name)
			guess_try(&g, s->name);
	if (g.best)
		return ctl_usage("there is no command '%s'; did you mean '%s'?", name, g.best);
	return ctl_usage("there is no command '%s'", name);
}

/* ------------------------------------------------------------------ help */

const struct subcommand *ctl_find_subcommand(const char *name)
{
	for (const struct subcommand *s = ctl_subcommands; s->text; s++)
		if (s->name && !strcmp(s->name, name))
			return s;
	return NULL;
}

static void print_command_help(FILE *out, const struct subcommand *sub)
{
	fprintf(out, "Usage: mosixctl %s%s%s%s\n\n%s\n\nOptions:\n", sub->name,
		*sub->options ? " [OPTION...]" : "", *sub->args ? " " : "", sub->args,
		sub->details);
	ctl_print_options(out, sub);
	if (strstr(sub->args, "JOB"))
		fputs("\nA job is named by its number, like 1.17, or by a process on this node.\n",
		      out);
	if (strstr(sub->args, "[NODE]"))
		fputs("\nNODE is a number, name or address; without it, this node.\n", out);
	if (!sub->examples)
		return;
	fputs("\nExamples:\n", out);
	for (const char *p = sub->examples; *p; p += *p == '\n') {
		size_t len = strcspn(p, "\n");

		fprintf(out, "    %.*s\n", (int)len, p);
		p += len;
	}
}

static void print_command_list(FILE *out)
{
	fputs("Usage: mosixctl COMMAND [OPTION...] [ARG...]\n", out);
	for (const struct subcommand *s = ctl_subcommands; s->text; s++) {
		if (s->name)
			fprintf(out, "  %-10s %-18s %s\n", s->name, s->args, s->text);
		else
			fprintf(out, "\n%s:\n", s->text);
	}
	fputs("\nOptions of most commands:\n", out);
	ctl_print_options(out, NULL);
	fputs("\n'mosixctl help COMMAND' explains one command. See also mosixctl(1).\n", out);
}

void ctl_print_help(FILE *out, const struct subcommand *sub)
{
	if (sub)
		print_command_help(out, sub);
	else
		print_command_list(out);
}

int ctl_help(struct ctl *ctl)
{
	const struct subcommand *sub = NULL;

	if (ctl->argc > 1)
		return ctl_usage("help explains one command at a time");
	if (ctl->argc) {
		sub = ctl_find_subcommand(ctl->argv[0]);
		if (!sub)
			return ctl_unknown_command(ctl->argv[0]);
	}
	ctl_print_help(stdout, sub);
	return CTL_OK;
}
