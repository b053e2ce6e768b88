/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches the private memory of a frozen job for the names of files. A program that will use a
 * file again has its name, or that of its directory, somewhere in its memory.
 */
#ifndef MOSIX_CKPT_MEMORY_NAME_SEARCH_H
#define MOSIX_CKPT_MEMORY_NAME_SEARCH_H

#include <stddef.h>
#include <sys/types.h>

#define NAME_SEARCH_MIB 256

struct sought_name {
	const char *name; /* not empty */
	bool is_found;
	bool has_pattern; /* for "part7.txt": "part$i", "part%d", "part{}" or "/part" is there */
};

/*
 * Marks the @names that begin a word in one of the processes; a short name must also end the word.
 * Reads small pieces of memory first. Returns 0, 1 if it gave up after NAME_SEARCH_MIB, or -ENOMEM.
 */
int name_search(const pid_t *pids, size_t pid_count, struct sought_name *names, size_t count);

#endif
