/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches a command for options such as -xdev; see mount_edges.h. */
#include "cli/run/advice/mount_edges.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/system/walkers.h"

/* *@walker is the last such program that a word has named, or NULL. */
static bool search_words(char *words, const struct walker **walker)
{
	for (const char *word; (word = strsep(&words, " \t\"'`()"));) {
		const struct walker *named = walker_find(basename(word));

		if (walker_is_edge_option(NULL, word) || walker_is_edge_option(*walker, word))
			return true;
		if (named)
			*walker = named;
	}
	return false;
}

bool mount_edges_matter(char *const *argv)
{
	const struct walker *walker = NULL;

	for (; *argv; argv++) {
		_cleanup_free_ char *script = strdup(*argv);

		for (char *rest = script; rest;) {
			if (search_words(strsep(&rest, ";&|\n"), &walker))
				return true;
			if (rest)
				walker = NULL;
		}
	}
	return false;
}
