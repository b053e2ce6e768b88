/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes apart the lines of INI files: mosixd.conf and the scenarios of mosix-sim. Each of them has
 * its own rules for what follows a name, such as quotes and comments.
 */
#ifndef MOSIX_COMMON_CONFIG_INI_H
#define MOSIX_COMMON_CONFIG_INI_H

enum ini_kind {
	INI_NOTHING,      /* an empty line, or a comment */
	INI_SECTION,      /* [name] rest */
	INI_VALUE,        /* name = rest, or name: rest */
	INI_OPEN_SECTION, /* a mistake: the ] is missing */
	INI_NO_VALUE,     /* a mistake: the line holds only @name */
};

struct ini_line {
	enum ini_kind kind;
	char *name; /* without spaces around it */
	char *rest; /* with the spaces before it; NULL unless the line has a section or a value */
};

/* True if a comment begins at @text. */
bool ini_is_comment(const char *text);
/* Cuts @line, a line of text_read() without its end, into pieces. The result points into it. */
struct ini_line ini_split(char *line);

#endif
