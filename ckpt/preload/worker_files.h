/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets the libraries in criu open the files that the worker has put among the images for them. */
#ifndef MOSIX_PRELOAD_WORKER_FILES_H
#define MOSIX_PRELOAD_WORKER_FILES_H

/* Call it for each file that criu opens: that reveals criu's descriptor of the directory. */
void worker_files_note(int dir, const char *path);
/*
 * Opens a file for reading and writing. Returns -1 with errno set if that fails, as it does until
 * criu has begun with the memory of a process.
 */
int worker_files_open(const char *name);
/*
 * Call it with the result of each open. Returns @fd, or closes it and returns the worker's copy if
 * it is a process's smaps (ckpt/memory/quick_smaps.h).
 */
int worker_files_replace_smaps(int fd, const char *path);

#define SMAPS_COPY "smaps-%d.log" /* with the pid on this node; logs do not travel */

#endif
