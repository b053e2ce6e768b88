/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads one line in the shell's syntax, and says whether it makes sense in a shell of its own. */
#ifndef MOSIX_CLI_BATCH_SHELL_LINE_H
#define MOSIX_CLI_BATCH_SHELL_LINE_H

#include <stdbool.h>

#define SHELL_WORD_MAX 256

struct shell_line {
	const char *unfinished; /* why it goes on in the next line, like "ends with '\'", or NULL */
	bool only_prepares;     /* it changes its shell, as cd does, and then runs nothing in it */
	bool ends_by_sourcing;  /* its last command is "." or the like, which may do work too */
	bool looks_back;        /* it begins with wait, or uses $? before any command */
	bool redirects_both;    /* it has bash's "&>" */
	const char *lookalike;  /* an unquoted character such as "a no-break space", or NULL */
	/* Of the first command. Empty if there is none, or if only the shell can tell. */
	char program[SHELL_WORD_MAX], output[SHELL_WORD_MAX];
};

/* Accepts any text, and finds nothing in a line that is nested too deeply. */
void shell_line_read(const char *text, struct shell_line *ret);

#endif
