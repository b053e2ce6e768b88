/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the #SBATCH lines of a batch script. */
#ifndef MOSIX_CLI_SLURM_DIRECTIVES_H
#define MOSIX_CLI_SLURM_DIRECTIVES_H

#include <stddef.h>

#include "common/err.h"

struct directives {
	const char *script; /* without a byte-order mark; borrowed */
	char **argv;        /* the words, after an empty one, for getopt() */
	int argc;
	char *words;
	bool has_foreign_lines; /* of PBS or LSF, which Slurm would read too */
};

/*
 * @text has @len bytes and a NUL behind them. The lines count up to the script's first command.
 * Returns 0, or a negative errno with @e set. Free @ret in either case.
 */
int directives_read(struct directives *ret, const char *text, size_t len, struct err *e);
void directives_free(struct directives *d);

#endif
