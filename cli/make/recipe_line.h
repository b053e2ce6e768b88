/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides where mosix-make runs a command of make. The functions are pure and look only at the
 * command. They are loaded into make itself (preload.c), so they use only the C library.
 */
#ifndef MOSIX_CLI_MAKE_RECIPE_LINE_H
#define MOSIX_CLI_MAKE_RECIPE_LINE_H

#include <stdbool.h>
#include <stddef.h>

enum make_line {
	MAKE_LINE_JOB,
	MAKE_LINE_MAKE,  /* a sub-make: runs at home, and its own lines become jobs */
	MAKE_LINE_LIGHT, /* runs at home: it ends sooner than a job would start */
	MAKE_LINE_LOCAL, /* works only at home, or matches --local */
};

/*
 * Classifies @argv, which is a program with arguments or a shell with -c, as make would run it.
 * @patterns is NULL or holds one glob per line; each may match anywhere in the command.
 */
enum make_line make_line_kind(char *const argv[], const char *patterns);

/*
 * Finds the line's main program, as a name for the job: "gcc" in "cd x && A=b /usr/bin/gcc -c y.c".
 */
void make_line_name(char *const argv[], char *ret, size_t size);

#endif
