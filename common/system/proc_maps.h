/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Iterates over the memory mappings of a process in /proc/PID/maps, mainly for the migration
 * engine.
 */
#ifndef MOSIX_COMMON_SYSTEM_PROC_MAPS_H
#define MOSIX_COMMON_SYSTEM_PROC_MAPS_H

#include <stdint.h>
#include <sys/types.h>

#define PROC_MAPS_LINK_MAX 72

struct proc_mapping {
	pid_t pid;
	uint64_t start, end;
	bool writable, executable, shared;
	uint64_t offset; /* in the file */
	dev_t dev;       /* 0 if no file is mapped */
	uint64_t inode;
	const char *name; /* a path, "[heap]" and the like, or ""; valid during the call */
};

/*
 * Calls @fn for each mapping in ascending order. A non-zero result of @fn ends the walk and is
 * returned. Returns -ESRCH if the process is gone.
 */
int proc_maps_each(pid_t pid, int (*fn)(void *arg, const struct proc_mapping *m), void *arg);
/*
 * Returns the end of the mapping that begins at @start and has the short @name, such as "[vdso]".
 * Returns 0 if there is none, and always before Linux 6.11. Unlike a walk, it takes constant time.
 */
uint64_t proc_maps_end_of(pid_t pid, uint64_t start, const char *name);
/* Writes the path in /proc/PID/map_files that leads to the mapping's file. */
void proc_maps_link(const struct proc_mapping *m, char ret[PROC_MAPS_LINK_MAX]);

#endif
