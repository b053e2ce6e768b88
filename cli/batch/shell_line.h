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
	bool has_cd, keeps_cd;  /* it changes the directory; it does so outside of a subshell */
	const char *lookalike;  /* an unquoted character such as "a no-break space", or NULL */
	/* Of the first command. Empty if there is none, or if only the shell can tell. */
	char program[SHELL_WORD_MAX], output[SHELL_WORD_MAX];
	/* Lists of variables, as far as they fit: those that it leaves set; those that it needs. */
	char sets[SHELL_WORD_MAX], uses[SHELL_WORD_MAX];
};

/* Accepts any text, and finds nothing in a line that is nested too deeply. */
void shell_line_read(const char *text, struct shell_line *ret);
/* Adds the variables that @line leaves set to the list @names. */
void shell_line_add_sets(const struct shell_line *line, char names[SHELL_WORD_MAX]);
/* True if @line, read from @text, needs one of @names, and only an earlier line can have set it. */
bool shell_line_needs(const struct shell_line *line, const char *text, const char *names);

#endif
