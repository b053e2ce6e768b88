/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Translates the held calls that the deputy makes for its job: seeks, syncs and truncations of a
 * relayed file (job/guest/relayed_files.h) or of a child's shared input, and the calls of
 * mosix-far.so. They need none of the job's memory. For a lock, or a write at an offset, an
 * ordinary job comes home.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_DEPUTY_CALLS_H
#define MOSIX_JOB_GUEST_TETHER_DEPUTY_CALLS_H

#include "job/guest/tether/shared_input.h"

struct deputy_call {
	enum link_call kind;
	uint64_t args[LINK_CALL_WORDS];
};

bool deputy_call_is_known(int number);
/* Such a call has to fail: it would lock only the pipe. */
bool deputy_call_is_lock(int number);
/* True for the calls for which an ordinary job would come home, whatever their descriptor. */
bool deputy_call_needs_file(int number);
/* Returns the descriptor of such a @call if it stands for a lent file, and otherwise -1. */
int deputy_call_find_lent(const struct shared_input *input, const struct held_call *call);
/* Returns false if this @call is not for the deputy after all. */
bool deputy_call_translate(const struct shared_input *input, const struct held_call *call,
			   struct deputy_call *ret);

#endif
