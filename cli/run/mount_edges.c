/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches a command for options such as -xdev; see mount_edges.h. */
#include "cli/run/mount_edges.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"

static bool is_edge_option(const char *word, bool has_short_option)
{
	return !strcmp(word, "--one-file-system") || !strcmp(word, "-xdev") ||
	       !strcmp(word, "-mount") ||
	       (has_short_option && word[0] == '-' && word[1] != '-' && strchr(word, 'x'));
}

/* @has_short_option: an earlier word has named a program for which -x has this meaning. */
static bool search_words(char *words, bool *has_short_option)
{
	for (const char *word; (word = strsep(&words, " \t\"'`()"));) {
		const char *name = basename(word);

		if (is_edge_option(word, *has_short_option))
			return true;
		if (!strcmp(name, "cp") || !strcmp(name, "du") || !strcmp(name, "rsync"))
			*has_short_option = true;
	}
	return false;
}

bool mount_edges_matter(char *const *argv)
{
	bool has_short_option = false;

	for (; *argv; argv++) {
		_cleanup_free_ char *script = strdup(*argv);

		for (char *rest = script; rest;) {
			if (search_words(strsep(&rest, ";&|\n"), &has_short_option))
				return true;
			if (rest)
				has_short_option = false;
		}
	}
	return false;
}
