/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A sequence that never repeats a number, even after a crash or reboot. Home has one for jobs and
 * one for moves. It reserves each block of numbers in a file before using the first of them.
 * A disk task reserves the next block in advance; only who finds too few numbers awaits it.
 */
#ifndef MOSIX_DAEMON_HOME_JOB_NUMBERS_H
#define MOSIX_DAEMON_HOME_JOB_NUMBERS_H

#include <stdint.h>

#include "common/err.h"
#include "daemon/base/storage/disk_task.h"

struct job_numbers {
	const char *path; /* not copied */
	uint64_t next;
	uint64_t limit;      /* first number that is not reserved */
	uint64_t block;      /* size of the last block; 0 = none yet */
	int64_t reserved_ms; /* its time, by clock_ms() */
	uint64_t wanted;     /* the limit that the writer writes, or has written last */
	struct disk_task writer;
};

/* Reads the sequence from @path. If the file is missing, the sequence starts at 1. */
int job_numbers_open(struct job_numbers *s, const char *path, struct err *e);
/* Returns true while the disk is still reserving @count numbers. Starts that, and never waits. */
bool job_numbers_are_pending(struct job_numbers *s, uint32_t count);
/* Gets the next number. Returns 0, or a negative errno if the file cannot be written in time. */
int job_numbers_next(struct job_numbers *s, uint64_t *ret);
/* Takes the next @count numbers at once, for the caller to derive. Returns the same. */
int job_numbers_skip(struct job_numbers *s, uint32_t count);
/* Gives back the reserved numbers that were not used. Call it only when the daemon exits. */
void job_numbers_close(struct job_numbers *s);

#endif
