/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets an ordinary job read a pipe or file that other processes may read at the same time.
 *
 * As always, the job has a copy of what waits in the pipe, or the file with an offset of its own.
 * So poll(), mmap() and checkpoints need nothing more. But each read() or lseek() is first a
 * *claim*: the deputy makes it on the real descriptor, and answers with the *position* at which
 * the job must make it too. The guest moves the job's offset there, or drops the copies before it.
 *
 * The filter knows only the inherited numbers, and 0. If the job reads in another way, the deputy
 * follows it afterwards, and fails if another process has read the same bytes.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_CLAIMS_H
#define MOSIX_JOB_GUEST_TETHER_CLAIMS_H

#include "job/guest/tether/deputy_calls.h"

#define CLAIMS_FDS_MAX 16

/* The owner sets the first two fields. */
struct claims {
	const struct job_copy *copy;
	struct streams *streams;
	bool is_alone[LINK_STREAM_END]; /* the other readers have gone */
};

/* Lists the descriptors whose calls the filter must hold, and returns their number. */
uint8_t claims_list(const Mosix__JobSpec *spec, uint32_t ret[CLAIMS_FDS_MAX]);
/* Returns false if the held @call needs no claim. */
bool claims_begin(const struct claims *c, const struct held_call *call, struct deputy_call *ret);
/* Takes the deputy's @result. Returns 0 if the call may go on, or a negative errno for it. */
int claims_finish(struct claims *c, const struct deputy_call *claim, int64_t result);

#endif
