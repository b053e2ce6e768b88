/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a mistyped word with the valid ones; see guess.h. */
#include "cli/ctl/guess.h"

#include <string.h>
#include <sys/param.h>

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
