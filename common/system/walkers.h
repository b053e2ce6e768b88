/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the command lines of programs that can keep a walk on one file system, as "find -xdev". */
#ifndef MOSIX_COMMON_SYSTEM_WALKERS_H
#define MOSIX_COMMON_SYSTEM_WALKERS_H

#include <stddef.h>

#define WALKER_COMMAND_MAX (6u << 20) /* the kernel's limit */

struct walker;

/* A command line as /proc has it: a zero ends each word, and another follows the @len bytes. */
struct walker_command {
	const struct walker *walker;
	const char *words;
	size_t len;
};

/* Returns the program with that name, or NULL. */
const struct walker *walker_find(const char *name);
/* True if @word keeps the program on one file system. For NULL: if it does so for most programs. */
bool walker_is_edge_option(const struct walker *w, const char *word);
bool walker_has_edge_option(const struct walker_command *c);
/* True if the command names @path, which it opens in the directory @cwd, as the top of a walk. */
bool walker_has_top(const struct walker_command *c, const char *cwd, const char *path);

#endif
