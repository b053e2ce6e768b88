/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Brings the pages of the programs and libraries that a job uses into the destination's cache
 * before the freeze. On a node where the program is new, criu and then the job would otherwise
 * fetch them from home one after the other, while the job's clients wait.
 *
 * This only saves time. Both ends skip whatever fails or exceeds their limits.
 */
#ifndef MOSIX_CKPT_WORKER_MAPPED_FILES_H
#define MOSIX_CKPT_WORKER_MAPPED_FILES_H

#include "ckpt/files/open_files.h"

/* Source: lists the pages of home's files that the job has mapped and touched, or returns NULL. */
Worker__MappedFiles *mapped_files_list(const struct open_files_job *job);

/*
 * Destination: reads the pages as the user in @view, and starts no read after a second. The files
 * stay mapped until the process ends, because /mfs forgets the contents of most files when they are
 * closed. Returns a negative errno only if the process cannot become root again.
 */
int mapped_files_fetch(const Worker__MappedFiles *files, const Worker__Restore *view);

#endif
