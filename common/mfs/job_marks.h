/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Marks by which mosix-mfs, mosixd and a guest tell each other facts about a job on their node. A
 * mark is a symbolic link below /run/mosix, so it appears whole and outlives these processes. A
 * fact that only the guest knows has a socket there instead.
 */
#ifndef MOSIX_COMMON_MFS_JOB_MARKS_H
#define MOSIX_COMMON_MFS_JOB_MARKS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

enum job_mark {
	JOB_MARK_CLOSES,       /* it needs the barrier of mfsfuse/client/dispatch/closes.h */
	JOB_MARK_HELD_MAPS,    /* its tether holds each shared mmap() of a file */
	JOB_MARK_RIVALS,       /* it has opened a file that others write, so the tether must ask */
	JOB_MARK_WANTED_HOME,  /* mosixd is to ask for a pull; the text says why */
	JOB_MARK_STAYS,        /* home has declined that pull */
	JOB_MARK_OWN_PIPES,    /* at a named pipe it meets nobody on its node, and so comes home */
	JOB_MARK_UNSTARTED,    /* its guest has not got GuestStart yet */
	JOB_MARK_HOME_NUMBERS, /* all its processes see the device numbers of home's disks */
	JOB_MARK_UNLOCKS,      /* a socket of job/guest/output_barrier.h */
	JOB_MARK_HOME_LOST,    /* of HOME.0, for all jobs of that home: their grace is over */
	JOB_MARK_CHANGES,      /* the other socket of job/guest/output_barrier.h */
	JOB_MARK_OUTPUT_FILES, /* the inode numbers of the files that its deputy writes for it */
	JOB_MARKS,
};

#define JOB_NUMBERS_MAX 40

struct job_numbers {
	size_t count;
	uint64_t list[JOB_NUMBERS_MAX];
};

/* @text may be NULL. */
void job_mark_set(uint64_t job, enum job_mark mark, const char *text);
bool job_mark_is_set(uint64_t job, enum job_mark mark);
void job_mark_clear(uint64_t job, enum job_mark mark);
/* Clears a mark. Returns true if it was set in the last seconds, and its text unless @ret is NULL.
 */
bool job_mark_take(uint64_t job, enum job_mark mark, struct err *ret);
/* A mark can hold numbers instead of a text. One that is not set holds none. */
void job_mark_set_numbers(uint64_t job, enum job_mark mark, const struct job_numbers *numbers);
void job_mark_read_numbers(uint64_t job, enum job_mark mark, struct job_numbers *ret);
/* These return a non-blocking socket or a negative errno, and never wait. */
int job_mark_listen(uint64_t job, enum job_mark mark);
int job_mark_connect(uint64_t job, enum job_mark mark);
void job_marks_forget(uint64_t job);

#endif
