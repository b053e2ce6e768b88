/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the files and pipes through which processes can exchange data: open files and shared
 * mappings. The migration engine and the /mfs processes use it to find a file's other users. The
 * walk reads only /proc and cached attributes, so it never waits for a file server.
 */
#ifndef MOSIX_COMMON_SYSTEM_PROC_FILES_H
#define MOSIX_COMMON_SYSTEM_PROC_FILES_H

#include <sys/types.h>

#include "common/system/proc_maps.h"

struct proc_file {
	pid_t pid;
	char link[PROC_MAPS_LINK_MAX]; /* /proc/PID/fd/N or /proc/PID/map_files/RANGE */
	dev_t dev;
	ino_t ino;
	bool mapped, is_pipe;
	bool writable; /* the process opened it for writing */
	bool readable; /* likewise; only for a descriptor */
};

/*
 * Fills in @file from its link. Returns false unless it is a regular file or a pipe that is open
 * for reading or writing.
 */
bool proc_file_describe(struct proc_file *file);

/* A result other than 0 ends the walk, which returns it. So does a lack of descriptors. */
typedef int proc_file_fn(void *arg, const struct proc_file *file);

/* Walks the files of all processes but the caller. */
int proc_files_of_others(proc_file_fn *fn, void *arg);
/*
 * Also finds those of a process whose main thread has exited; `pid` is then another thread's.
 * Returns -ETIME when clock_ms() reaches @end_ms.
 */
int proc_files_of_live_threads(proc_file_fn *fn, void *arg, int64_t end_ms);
/*
 * Calls @fn with the inode number of each file on @dev that another process has open or mapped,
 * also privately. A number may come more than once.
 */
int proc_files_on_device(dev_t dev, int (*fn)(void *arg, uint64_t ino), void *arg);

#endif
