/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The environment variables of mosix-make, and how it adjusts the environment of the commands that
 * make runs. Like recipe_line.h, this code is loaded into make and uses only the C library.
 */
#ifndef MOSIX_CLI_MAKE_ENVIRONMENT_H
#define MOSIX_CLI_MAKE_ENVIRONMENT_H

/*
 * mosix-make passes its settings to the preloaded library and to mosix-line in these variables.
 * Jobs do not see them.
 */
#define MAKE_ENV_PREFIX "MOSIX_MAKE_"
#define MAKE_ENV_EXE MAKE_ENV_PREFIX "EXE"         /* path of make, to recognise that process */
#define MAKE_ENV_PRELOAD MAKE_ENV_PREFIX "PRELOAD" /* path of our library in LD_PRELOAD */
#define MAKE_ENV_LOCAL MAKE_ENV_PREFIX "LOCAL"     /* patterns of --local, one per line */
#define MAKE_ENV_NODES MAKE_ENV_PREFIX "NODES"     /* node numbers, separated by commas */
#define MAKE_ENV_VERBOSE MAKE_ENV_PREFIX "VERBOSE"

enum {
	MAKE_ENV_UNLOADED = 1 << 0,     /* remove our library from LD_PRELOAD */
	MAKE_ENV_LOADED = 1 << 1,       /* put our library first in LD_PRELOAD */
	MAKE_ENV_CLEAN = 1 << 2,        /* remove the variables above */
	MAKE_ENV_NO_JOBSERVER = 1 << 3, /* remove -j and --jobserver-* from MAKEFLAGS */
};

/*
 * Returns a copy of @env, changed as the flags in @how say, or NULL if out of memory. The copy is
 * one block, for free(); it borrows unchanged strings from @env.
 */
char **make_env_copy(char *const env[], unsigned int how);

#endif
