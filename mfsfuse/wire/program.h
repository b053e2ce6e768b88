/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Start-up code that the main() functions of mosix-mfs and mosix-mfsd share. */
#ifndef MOSIX_MFSFUSE_WIRE_PROGRAM_H
#define MOSIX_MFSFUSE_WIRE_PROGRAM_H

#include <argp.h>

#include "common/err.h"

struct program {
	const char *name;
	const struct argp_option *options;
	argp_parser_t parse;
	const char *args_doc; /* may be NULL */
	const char *doc;
	int (*start)(struct err *e);
};

/*
 * Parses the command line and calls start(). Returns EXIT_SUCCESS, or logs the reason and returns
 * EXIT_FAILURE. Call this before any thread exists.
 */
int program_start(const struct program *p, int argc, char **argv);

#endif
