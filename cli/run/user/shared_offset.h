/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the offset of the user's input file in step with the job, which has opened that file again.
 * Other processes may move the same offset meanwhile (job/guest/tether/claims.h).
 */
#ifndef MOSIX_CLI_RUN_USER_SHARED_OFFSET_H
#define MOSIX_CLI_RUN_USER_SHARED_OFFSET_H

#include <stdint.h>
#include <sys/types.h>

#define SHARED_OFFSET_READS (-1) /* in place of the whence of a seek */

/* Each number begins as the offset at which the job starts. */
struct shared_offset {
	off_t followed;    /* the job's offset, as far as we have moved the user's for it */
	off_t asked, told; /* the job's at its last claim, and our answer */
};

/* The job has come to @offset by itself. Returns false if another process has read there too. */
bool shared_offset_follow(struct shared_offset *s, int fd, off_t offset);
/*
 * Makes a seek by @argument, or passes that many bytes for a read, for a job that stands at
 * @offset. Returns the offset from which the job must make its own call.
 */
off_t shared_offset_claim(struct shared_offset *s, int fd, off_t offset, int whence,
			  uint64_t argument);

#endif
