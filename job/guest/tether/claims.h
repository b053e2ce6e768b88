/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets an ordinary job read a pipe or file that other processes may read at the same time.
 *
 * As always, the job has a copy of what waits in the pipe, or the file with an offset of its own.
 * So poll(), mmap() and checkpoints need no held call. But each read() or lseek() is first a
 * *claim*: the deputy makes it on the real descriptor, and answers with the *position* at which
 * the job must make it too. The guest moves the job's offset there, or drops the copies before it.
 *
 * A read() of an empty pipe goes on and sleeps, so that signals end it as usual. The guest keeps
 * new copies from it, and claims them for it if it still sleeps then.
 *
 * The filter knows only the inherited numbers, and 0. If the job reads in another way, the deputy
 * follows it afterwards, and fails if another process has read the same bytes.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_CLAIMS_H
#define MOSIX_JOB_GUEST_TETHER_CLAIMS_H

#include "job/guest/tether/deputy_calls.h"

#define CLAIMS_READERS_MAX 64

/* The owner sets the first two fields, and leaves the others zeroed. */
struct claims {
	const struct job_copy *copy;
	struct streams *streams;
	struct claimed {
		int number; /* of its descriptor in mosix-init */
		bool is_file;
		bool is_alone; /* the other readers have gone */
		bool is_gated; /* the job gets nothing behind @end */
		uint64_t end;  /* of the bytes that a pipe's deputy has taken for the job */
	} inputs[LINK_STREAM_END];
	/* The read() calls that have gone on, and may not have returned. */
	struct claimant {
		struct held_call call;
		unsigned int stream;
		uint64_t reads; /* that its thread had made before */
		bool may_sleep;
	} readers[CLAIMS_READERS_MAX];
	size_t reader_count;
	bool must_look; /* no event will show when to try again; the owner clears it */
};

/* Returns false if the held @call needs no claim. */
bool claims_find(struct claims *c, const struct held_call *call, struct deputy_call *ret);
/* True if a sleeping read() needs a claim now. No claim may be under way. */
bool claims_find_sleeper(struct claims *c, struct held_call *ret_call, struct deputy_call *ret);
/* Call it just before the deputy is asked. Returns false if the @claim has to wait. */
bool claims_begin(struct claims *c, struct deputy_call *claim);
/*
 * Takes the deputy's @result. @call is the held call that is to go on, or NULL. Returns 0, or a
 * negative errno for that call.
 */
int claims_finish(struct claims *c, const struct held_call *call, const struct deputy_call *claim,
		  int64_t result);
/* The call of this thread has not gone on after all. */
void claims_forget(struct claims *c, pid_t tid);
/* True if the result need not wait for an interrupted call: a claim of a pipe may be repeated. */
bool claims_end_at_once(const struct claims *c, const struct deputy_call *claim);

#endif
