/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which shared mappings of an automatic child need home. Only the processes of one node
 * share a file's pages, so neither the child nor anybody elsewhere may be able to write the file.
 * For other jobs /mfs guards writable mappings, and a search finds the read-only ones that lag.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_MAPPINGS_H
#define MOSIX_JOB_GUEST_TETHER_MAPPINGS_H

#include "job/guest/job_copy.h"
#include "job/guest/tether/judge.h"

/* True for an mmap() that needs no judge. Never blocks. */
bool mapping_is_harmless(const struct held_call *call);
/* If this mmap() needs a pull, writes why to @ret. Call it after file_reader_become(). */
bool mapping_needs_home(const struct held_call *call, char ret[PULL_TEXT_MAX]);
/* The same for the mappings that the job has, because a writer may come later. Call it as root. */
void mappings_search(const struct job_copy *c, char ret[PULL_TEXT_MAX]);

#endif
