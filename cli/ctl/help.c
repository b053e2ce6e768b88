/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints the help of mosixctl; see help.h. */
#include "cli/ctl/help.h"

#include <string.h>

void help_print_command(FILE *out, const struct subcommand *sub)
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

void help_print_list(FILE *out, const struct subcommand *all)
{
	fputs("Usage: mosixctl COMMAND [OPTION...] [ARG...]\n", out);
	for (const struct subcommand *s = all; s->text; s++) {
		if (s->name)
			fprintf(out, "  %-10s %-18s %s\n", s->name, s->args, s->text);
		else
			fprintf(out, "\n%s:\n", s->text);
	}
	fputs("\nOptions of most commands:\n", out);
	ctl_print_options(out, NULL);
	fputs("\n'mosixctl help COMMAND' explains one command. See also mosixctl(1).\n", out);
}
