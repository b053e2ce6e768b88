/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Translates the held calls that the deputy of an automatic child makes for it: those of
 * mosix-far.so, and those on a pipe that stands for a file. They need none of the job's memory.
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
/* Returns false if this @call is not for the deputy after all. */
bool deputy_call_translate(const struct shared_input *input, const struct held_call *call,
			   struct deputy_call *ret);

#endif
