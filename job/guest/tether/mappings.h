/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which shared mappings need home. Only the processes of one node share a file's pages.
 * So neither an automatic child nor anybody elsewhere may be able to write a file that the child
 * maps. Another job comes home if it maps a file that others write without locks; if it
 * writes too, so do those others. A search finds the read-only mappings that lag.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_MAPPINGS_H
#define MOSIX_JOB_GUEST_TETHER_MAPPINGS_H

#include "job/guest/job_copy.h"
#include "job/guest/tether/judge.h"

/* True for an mmap() that needs no judge. Never blocks. */
bool mapping_is_harmless(const struct job_copy *c, const struct held_call *call);
/* True if the caller can write the file, by the mapping or its descriptor. Never blocks. */
bool mapping_may_write(const struct held_call *call);
/* Judges an mmap(), and may wait for other jobs. Call it after file_reader_become(). */
void mapping_judge(const struct job_copy *c, const struct held_call *call, struct verdict *ret);
/* If a mapping that the job has lags behind a writer, writes that to @ret. Call it as root. */
void mappings_search(const struct job_copy *c, char ret[PULL_TEXT_MAX]);

#endif
