/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The mappings of a process, as /proc/PID/maps lists them.
 */
#ifndef MOSIX_COMMON_SYSTEM_PROC_MAPS_H
#define MOSIX_COMMON_SYSTEM_PROC_MAPS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define PROC_MAPS_LINK_MAX 72

struct proc_mapping {
	pid_t pid;
	uint64_t start, end;
	bool writable, shared;
	uint64_t offset; /* in the file */
	dev_t dev;       /* 0: it maps no file */
	uint64_t inode;
	const char *name; /* a path, "[heap]" and the like, or ""; valid during the call */
};

/* Calls @fn for each mapping, in ascending order, until it returns non-zero, and returns that.
 * -ESRCH: the process is gone. */
int proc_maps_each(pid_t pid, int (*fn)(void *arg, const struct proc_mapping *m), void *arg);
/* Writes the path in /proc/PID/map_files that leads to the mapping's file. */
void proc_maps_link(const struct proc_mapping *m, char ret[PROC_MAPS_LINK_MAX]);

#endif
