/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves home's names to a line of their own, since one may share a line with "localhost". */
#include "common/config/home_hosts.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/cleanup.h"

#define BLANKS " \t\r"

/* "n1" and "n1.example.org" name the same machine. */
static bool is_name_of(const char *word, const char *name)
{
	const size_t len = strcspn(name, ".");

	return strcspn(word, ".") == len && strncasecmp(word, name, len) == 0 &&
	       strncasecmp(word, "localhost", len + 1) != 0;
}

/* Writes @line, which it changes, and returns true if home's names have left it. */
static bool write_line(FILE *out, char *line, const char *name, const char *address)
{
	const char *start = line + strspn(line, BLANKS), *loopback, *word;
	bool has_moved = false;
	char *rest;

	if (strncmp(start, "127.", strlen("127.")) != 0 &&
	    strncmp(start, "::1", strlen("::1")) != 0) {
		fprintf(out, "%s\n", line);
		return false;
	}
	line[strcspn(line, "#")] = '\0';
	loopback = strtok_r(line, BLANKS, &rest);
	for (bool was_of_home = false, is_first = true; (word = strtok_r(NULL, BLANKS, &rest));
	     is_first = false) {
		const bool is_of_home = is_name_of(word, name);

		if (is_first || is_of_home != was_of_home)
			fprintf(out, "%s%s", is_first ? "" : "\n", is_of_home ? address : loopback);
		fprintf(out, " %s", word);
		was_of_home = is_of_home;
		has_moved |= is_of_home;
	}
	fputc('\n', out);
	return has_moved;
}

char *home_hosts_rewrite(const char *text, const char *name, const char *address)
{
	_cleanup_free_ char *copy = strdup(text), *result = NULL;
	bool has_changed = false;
	size_t size;
	FILE *out = copy ? open_memstream(&result, &size) : NULL;

	if (!out)
		return NULL;
	for (char *rest = copy; rest && *rest;)
		has_changed |= write_line(out, strsep(&rest, "\n"), name, address);
	return fclose(out) == 0 && has_changed ? steal_ptr(result) : NULL;
}
