/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the word that the user probably meant. */
#ifndef MOSIX_CLI_CTL_GUESS_H
#define MOSIX_CLI_CTL_GUESS_H

/* Set @word to the typed word, then call guess_try() for each valid word. */
struct guess {
	const char *word;
	const char *best;      /* NULL: no candidate is close */
	unsigned int distance; /* edit distance from @word to @best */
};

void guess_try(struct guess *g, const char *candidate);

#endif
